/** Numbered keys through the client: raw calls, and transactions and bulk commands on many keys. */
import { PairLoader } from '@tessera/backup';
import { fromUtf8, type Prng, utf8 } from '@tessera/base';
import { type KvPair, type Transaction, UndeterminedError } from '@tessera/client';
import { replicationOf } from '@tessera/client/extension';
import { textOf } from '../txn/styles.ts';
import type { AppProcess } from './app-process.ts';
import type { Driver, Pairs } from './ordered-calls.ts';
import { CLIENT_PREFIX, collect, expectEqual } from './part.ts';

const DIGITS = 3;

const keyOf = (space: number, key: number): string => `${CLIENT_PREFIX}${space}/${`${key}`.padStart(DIGITS, '0')}`;
const pairsOf = (pairs: readonly KvPair[]): Pairs =>
  pairs.map(({ key, value }) => [Number(fromUtf8(key).slice(-DIGITS)), fromUtf8(value)]);

async function ingest(
  { client, timeoutMs }: AppProcess,
  keys: readonly string[],
  value: string,
  raw: boolean,
): Promise<void> {
  const loader = new PairLoader(client, { raw, waitLimitMs: timeoutMs });
  await loader.load(keys.map((key) => ({ key: utf8(key), value: utf8(value) }))).finally(() => loader.close());
}

/** A raw batch is not atomic, so some of its keys may have been written whatever its error is. */
function inParts(app: AppProcess, batch: Promise<void>): Promise<void> {
  return batch.catch((cause: unknown) => {
    app.report(cause);
    throw new UndeterminedError('a part of the batch may have been written', { cause });
  });
}

export const RAW_DRIVER: Driver = {
  name: 'raw',
  keyCount: 30,
  writtenKeysMax: 30,
  kind: 'raw',
  hasTtl: ({ run }) => run.scenario.apiVersion === 2,
  splitKey: (space, key) => ({ key: utf8(keyOf(space, key)), isRaw: true }),
  async open(app, space, prng) {
    const { raw } = app.client;
    const name = (key = 0): string => keyOf(space, key);
    return {
      read: async (keys) =>
        (keys.length === 1 ? [await raw.get(name(keys[0]))] : await raw.batchGet(keys.map(name))).map(textOf),
      async list({ from, to, reverse, limit }) {
        const range = { start: name(from), end: name(to) };
        if (prng.chance(0.3)) return pairsOf((await raw.batchScan([range], limit, { reverse })).flat());
        return pairsOf(await collect(raw.scan({ ...range, reverse, limit, ...app.drawLimits(prng) })));
      },
      write(keys, value, ttlMs) {
        if (ttlMs === undefined && prng.chance(0.15)) {
          app.causes.add('atomic batch');
          const batch = raw.atomic().compare(`${name(keys[0])} is absent`, undefined);
          for (const key of keys.map(name)) void (value === undefined ? batch.delete(key) : batch.put(key, value));
          return batch.commit(app.drawLimits(prng));
        }
        const options = {
          ...app.drawLimits(prng),
          atomic: prng.chance(0.2),
          ...(ttlMs && { ttlSeconds: ttlMs / 1000 }),
        };
        if (keys.length === 1)
          return value === undefined ? raw.delete(name(keys[0]), options) : raw.put(name(keys[0]), value, options);
        if (value === undefined) return inParts(app, raw.batchDelete(keys.map(name), options));
        const pairs = keys.map((key) => [name(key), value] as const);
        return inParts(app, raw.batchPut(pairs, options));
      },
      async replace(keys, value) {
        const range = { start: name(keys[0]), end: `${name(keys.at(-1))}\0` };
        if (value === undefined) await raw.deleteRange(range.start, range.end);
        else if (app.run.scenario.apiVersion === 1) await ingest(app, keys.map(name), value, true);
        else await raw.batchPut(keys.map((key) => [name(key), value]));
        expectEqual(
          Number((await raw.checksum(range)).totalKvs),
          value === undefined ? 0 : keys.length,
          'the keys of a checksum',
        );
        if (app.run.scenario.apiVersion === 2)
          expectEqual(await raw.getTtl(range.start), value === undefined ? undefined : 0, 'the TTL of a replaced key');
      },
    };
  },
};

async function writeAll(
  txn: Transaction,
  keys: readonly string[],
  value: string | undefined,
  prng: Prng,
): Promise<void> {
  if (prng.chance(0.3)) await txn.batchGetForUpdate(keys);
  if (value === undefined) await Promise.all(keys.map((key) => txn.delete(key)));
  else if (prng.chance(0.1)) await Promise.all(keys.map((key) => txn.insert(key, value)));
  else await txn.batchPut(keys.map((key) => [key, value]));
  if (prng.chance(0.7)) return;
  const scan = txn.scan({ prefix: `${keys[0]?.slice(0, -DIGITS)}`, reverse: prng.chance(0.5) });
  const seen = new Map((await collect(scan)).map((pair) => [fromUtf8(pair.key), fromUtf8(pair.value)] as const));
  for (const key of keys) expectEqual(seen.get(key), value, `a transaction's own write of ${key}`);
}

async function writePipelined(
  app: AppProcess,
  keys: readonly string[],
  value: string | undefined,
  prng: Prng,
): Promise<void> {
  const txn = await (await replicationOf(app.client)).begin(
    prng.pick([500, 4000, 100_000]),
    new AbortController().signal,
  );
  using _ = { [Symbol.dispose]: () => txn.abandon() };
  for (const text of prng.chance(0.5) ? [value] : ['overwritten'.padEnd(300), value]) {
    for (const key of keys) {
      txn.write(utf8(key), text === undefined ? undefined : utf8(text));
      if (txn.isFull) await txn.flush();
    }
  }
  await txn.commit();
}

export const BULK_DRIVER: Driver = {
  name: 'bulk',
  keyCount: 80,
  writtenKeysMax: 80,
  kind: 'transactions',
  splitKey: (space, key) => ({ key: utf8(keyOf(space, key)), isRaw: false }),
  async open(app, space, prng) {
    const { client } = app;
    const name = (key = 0): string => keyOf(space, key);
    const priority = prng.pick(['low', 'normal', 'high'] as const);
    const reading = {
      priority,
      notFillCache: prng.chance(0.3),
      replicaRead: prng.pick(['leader', 'follower', 'any', 'closest'] as const),
    };
    return {
      read: async (keys) => (await (await client.snapshot(undefined, reading)).batchGet(keys.map(name))).map(textOf),
      async list({ from, to, reverse, limit }) {
        const snapshot = await client.snapshot(undefined, reading);
        const range = { start: name(from), end: name(to), reverse, limit, ...app.drawLimits(prng) };
        const pairs = pairsOf(await collect(snapshot.scan(range)));
        const keys = pairsOf(await collect(snapshot.scan({ ...range, keyOnly: true })));
        expectEqual(
          keys,
          pairs.map(([key]) => [key, '']),
          'a scan of keys',
        );
        return pairs;
      },
      write(keys, value) {
        app.causes.add('insert');
        const modes = { pessimistic: prng.chance(0.4), asyncCommit: prng.chance(0.5), onePc: prng.chance(0.5) };
        return client.transaction((txn) => writeAll(txn, keys.map(name), value, prng), {
          ...modes,
          priority,
          ...app.drawLimits(prng),
        });
      },
      async replace(keys, value) {
        if (prng.chance(0.5)) return await writePipelined(app, keys.map(name), value, prng);
        if (value !== undefined) return await ingest(app, keys.map(name), value, false);
        await client.deleteRange(name(keys[0]), `${name(keys.at(-1))}\0`);
      },
    };
  },
};
