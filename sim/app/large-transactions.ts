/**
 * Transfers among many shared accounts, in every commit mode. Large transactions conflict with each other, and with small
 * ones in any single key. The balances of every snapshot sum to zero, so a lost update or a partial commit shows.
 */
import { describeError, fromUtf8, type Prng, utf8 } from '@tessera/base';
import { AlreadyExistsError, type Snapshot, type Transaction } from '@tessera/client';
import { replicationOf } from '@tessera/client/extension';
import { RANGE_DELETED } from '@tessera/codec/error-texts';
import type { AppProcess } from './app-process.ts';
import { keysOf } from './ordered-calls.ts';
import { CLIENT_PREFIX, collect, expect, expectEqual, type Part, rejects, type SplitKey } from './part.ts';

const PREFIX = `${CLIENT_PREFIX}accounts/`;
const SHARED = keysOf(10, 70).map((key) => PREFIX + key);
/** The time between the reads and the writes of a transaction. */
const THINK_MS = [0, 20, 100];

type Values = readonly (Uint8Array | undefined)[];

const balanceOf = (value: Uint8Array | undefined): number => (value === undefined ? 0 : Number(fromUtf8(value)));

const ownAccount = ({ id }: AppProcess): string => `${PREFIX}own/${id}`;

function drawAccounts(app: AppProcess, prng: Prng): string[] {
  if (prng.chance(0.4)) return [prng.pick(SHARED), ownAccount(app)];
  const from = prng.int(0, SHARED.length / 2);
  return SHARED.slice(from, from + prng.int(20, SHARED.length));
}

/** Returns the new values, whose sum is that of the old ones. An account without a balance is deleted. */
function transfer(values: Values, prng: Prng): (string | undefined)[] {
  const amounts = values.slice(1).map(() => prng.int(-2, 3));
  amounts.push(-amounts.reduce((sum, amount) => sum + amount, 0));
  const bytes = prng.pick([1, 1, 300]);
  return values.map((value, i) => {
    const balance = balanceOf(value) + (amounts[i] ?? 0);
    return balance === 0 ? undefined : `${balance}`.padEnd(bytes);
  });
}

async function write(txn: Transaction, keys: readonly string[], values: Values, prng: Prng): Promise<void> {
  const changes = transfer(values, prng);
  const writes = keys.map((key, i) => {
    const value = changes[i];
    if (value === undefined) return txn.delete(key);
    return values[i] === undefined && prng.chance(0.1) ? txn.insert(key, value) : txn.put(key, value);
  });
  await Promise.all(writes);
}

/** A deadlock with the commit of a last attempt lasts until the timeout, which a patient application must not reach. */
const attemptsOf = ({ isPatient }: AppProcess): number => (isPatient ? 20 : 3);

export class LargeTransactions implements Part {
  /** A snapshot of each process that holds back no GC, with the balances that it has shown. */
  readonly #audits = new WeakMap<AppProcess, { readonly snapshot: Snapshot; readonly balances: readonly number[] }>();

  async act(app: AppProcess, prng: Prng): Promise<void> {
    await Promise.all(keysOf(0, prng.int(1, 3)).map(() => app.attempt(() => this.#write(app, prng))));
    if (prng.chance(0.5)) await this.finish(app, prng);
  }

  #write(app: AppProcess, prng: Prng): Promise<void> {
    const keys = drawAccounts(app, prng);
    const dice = prng.int(0, 10);
    // Two pipelined transactions can wait for each other until one times out.
    if (dice < 2 && !app.isPatient) return this.#transferPipelined(app, keys, prng);
    return dice < 8 ? this.#transfer(app, keys, prng) : this.#insertDuplicate(app, keys, prng);
  }

  /** An old snapshot must show the same balances, or be rejected because GC has passed it. */
  async #readAgain(app: AppProcess, prng: Prng): Promise<void> {
    const audit = this.#audits.get(app);
    const snapshot = audit?.snapshot ?? (await app.client.snapshot());
    this.#audits.delete(app);
    const read = prng.chance(0.7) ? snapshot.batchGet(SHARED) : Promise.all(SHARED.map((key) => snapshot.get(key)));
    const values = await read.catch((error: unknown) => {
      // A region that remembers only a few deleted ranges combines them, together with the keys between them.
      const combines = app.run.draws.made.get('storage/src/fence/fence-steps.ts IDLE_FENCES_MAX') !== undefined;
      if (!combines || !RANGE_DELETED.isIn(describeError(error))) throw error;
    });
    if (values === undefined) return;
    const balances = values.map(balanceOf);
    expectEqual(balances, audit?.balances ?? balances, `the balances in a repeated read at ${snapshot.ts}`);
    this.#audits.set(app, { snapshot, balances });
  }

  async #transfer(app: AppProcess, keys: readonly string[], prng: Prng): Promise<void> {
    const pessimistic = prng.chance(0.3);
    // A small transfer overtakes the first attempt, so that its conflict is in a single key.
    let rivalKeys =
      !pessimistic && keys.length > 2 && prng.chance(0.5) ? [prng.pick(keys), ownAccount(app)] : undefined;
    const work = async (txn: Transaction): Promise<void> => {
      const overtaking = rivalKeys;
      rivalKeys = undefined;
      const values = await (pessimistic ? txn.batchGetForUpdate(keys) : txn.batchGet(keys));
      await Promise.all([app.hesitate(prng), app.sleep(prng.pick(THINK_MS))]);
      if (overtaking !== undefined) await txn.outside(() => app.attempt(() => this.#transfer(app, overtaking, prng)));
      await write(txn, keys, values, prng);
    };
    const modes = { pessimistic, asyncCommit: prng.chance(0.5), onePc: prng.chance(0.5) };
    await app.client.transaction(work, { ...modes, maxAttempts: attemptsOf(app), ...app.drawLimits(prng) });
  }

  async #transferPipelined(app: AppProcess, keys: readonly string[], prng: Prng): Promise<void> {
    const { client } = app;
    const txn = await (await replicationOf(client)).begin(prng.pick([1000, 100_000]), new AbortController().signal);
    using _ = { [Symbol.dispose]: () => txn.abandon() };
    // This snapshot is later than the start of the transaction, so every commit that it misses is a conflict.
    const changes = transfer(await (await client.snapshot()).batchGet(keys), prng);
    await app.sleep(prng.pick(THINK_MS));
    for (const [i, key] of keys.entries()) {
      const value = changes[i];
      txn.write(utf8(key), value === undefined ? undefined : utf8(value));
      if (txn.isFull) await txn.flush();
    }
    await txn.commit();
  }

  /** One insertion of an existing key must fail the whole transaction. */
  async #insertDuplicate(app: AppProcess, keys: readonly string[], prng: Prng): Promise<void> {
    const { client, causes } = app;
    const pessimistic = prng.chance(0.3);
    const work = async (txn: Transaction): Promise<string | undefined> => {
      const values = await (await txn.outside(() => client.snapshot(txn.startTs))).batchGet(keys);
      const existing = keys.filter((_, i) => values[i] !== undefined);
      if (existing.length === 0) return undefined;
      const duplicate = prng.pick(existing);
      // The lock keeps another transaction from deleting the key first.
      if (pessimistic && (await txn.getForUpdate(duplicate)) === undefined) return undefined;
      await Promise.all(keys.map((key) => (key === duplicate ? txn.insert(key, '1') : txn.put(key, '1'))));
      return duplicate;
    };
    const options = {
      pessimistic,
      asyncCommit: prng.chance(0.5),
      onePc: prng.chance(0.5),
      maxAttempts: attemptsOf(app),
    };
    // The error can also be the cause of an unknown outcome.
    causes.add('insert');
    const committed = client.transaction(work, options);
    if (!(await rejects(committed, AlreadyExistsError)))
      expect((await committed) === undefined, `a transaction has inserted the existing key ${await committed}`);
  }

  async finish(app: AppProcess, prng: Prng): Promise<boolean> {
    await app.attempt(() => this.#readAgain(app, prng));
    const snapshot = await app.client.snapshot(undefined, { replicaRead: prng.pick(['leader', 'any'] as const) });
    const accounts = await collect(snapshot.scan({ prefix: PREFIX, reverse: prng.chance(0.3) }));
    const total = accounts.reduce((sum, { value }) => sum + balanceOf(value), 0);
    expectEqual(total, 0, `the total of the accounts at ${snapshot.ts}`);
    return true;
  }

  splitKey(prng: Prng): SplitKey {
    return { key: utf8(prng.pick(SHARED)), isRaw: false };
  }
}
