/**
 * Deletes, imports, reverts and restores one range, while transactions commit, stall and crash across its border.
 *
 * Every transaction reads the keys of the range, and writes them all again with their *origin*: the name of the command
 * that produced them. It also writes a receipt before and after the range. If commands and transactions have one order:
 *
 * - every read finds the same value in all keys of the range;
 * - between a command and the next one, the origin is that command's;
 * - a transaction has both receipts if it was acknowledged, none if it failed, and never only one.
 */
import { addAbortListener } from 'node:events';
import { BackupError, backup, flashback, PairLoader, restore } from '@tessera/backup';
import { describeError, type KeyRange, must, type Prng, prefixRange, utf8 } from '@tessera/base';
import { TransactionAbortedError, UndeterminedError } from '@tessera/client';
import { keyLayoutOf } from '@tessera/client/extension';
import { coreOf } from '@tessera/client/testing/internals';
import { RANGE_DELETED } from '@tessera/codec/error-texts';
import { openStorage, storageOf } from '@tessera/external-storage';
import { commit, prewrite } from '../../tests/support/manual-transaction.ts';
import { shuffled } from '../txn/deadlocks.ts';
import { textOf } from '../txn/styles.ts';
import type { SharedPlace } from '../world/shared-place.ts';
import type { AppProcess } from './app-process.ts';
import { CLIENT_PREFIX, expect, expectEqual, type Part, type SplitKey } from './part.ts';
import { Receipts } from './receipts.ts';

const PREFIX = `${CLIENT_PREFIX}ranges/`;
const INSIDE = `${PREFIX}m/`;
const KEYS = ['0', '1', '2', '3'].map((key) => INSIDE + key);
/** An import that is faster than the shortest lease cannot have lost its fence between two regions. */
const UNINTERRUPTED_MS = 2500;

type Command =
  | { readonly kind: 'delete' }
  | { readonly kind: 'import'; readonly origin: string; readonly sinceMs: number; isInterrupted: boolean }
  | { readonly kind: 'flashback'; readonly origin: string; readonly version: bigint }
  | { readonly kind: 'restore'; readonly origin: string; readonly path: string };

interface Observation {
  readonly settled: { readonly origin: string } | undefined;
  /** Two observations differ in it if an interrupted import was pending at or between them. */
  readonly interruptions: number;
}

export class RangeCommands implements Part {
  readonly #hasFlashbacks: boolean;
  /** The command that has begun, and that the next operator repeats until it succeeds. */
  #pending: Command | undefined;
  #operator: AppProcess | undefined;
  /** The origin that the last command has left, or undefined while it is changing. That of a deletion is empty. */
  #settled: { readonly origin: string } | undefined = { origin: '' };
  #interruptions = 0;
  readonly #receipts = new Receipts(PREFIX);
  readonly #place: SharedPlace | undefined;

  /** Without a `place` for backups, nothing is restored. */
  constructor(hasFlashbacks: boolean, place: SharedPlace | undefined) {
    this.#place = place;
    this.#hasFlashbacks = hasFlashbacks;
  }

  async act(app: AppProcess, prng: Prng): Promise<void> {
    const isFree = this.#operator?.process.alive !== true;
    if (isFree && prng.chance(0.4)) await this.#operate(app, prng);
    else if (prng.chance(0.2)) await this.#check(app, prng);
    else await this.#use(() => this.#write(app, prng));
  }

  /** Only a reader that a deletion or a restore has overtaken, and the users of a range that is half changed, may be refused. */
  async #use(work: () => Promise<unknown>): Promise<void> {
    const settled = this.#settled;
    await work().catch((error: unknown) => {
      const text = describeError(error);
      const isOvertaken = RANGE_DELETED.isIn(text) || text.includes('restored or copied without its earlier history');
      const isExcused = isOvertaken || text.includes('has changed only a part of this key range');
      if (!isExcused || (settled !== undefined && settled === this.#settled)) throw error;
    });
  }

  #check(app: AppProcess, prng: Prng): Promise<void> {
    return this.#use(async () => {
      const before = this.#observe(app);
      const snapshot = await app.client.snapshot();
      await this.#read(app, prng, before, (key) => snapshot.get(key));
    });
  }

  /** Returns the origin. `before` is from before the timestamp of the reads. */
  async #read(
    app: AppProcess,
    prng: Prng,
    before: Observation,
    get: (key: string) => Promise<Uint8Array | undefined>,
  ): Promise<string> {
    const values: string[] = [];
    for (const key of shuffled(prng, KEYS)) {
      values.push(textOf(await get(key))?.trimEnd() ?? '');
      if (prng.chance(0.3)) await app.hesitate(prng);
    }
    const { settled, interruptions } = this.#observe(app);
    // An import is a sequence of writes, of which an interruption leaves a part.
    if (interruptions === before.interruptions)
      expect(new Set(values).size === 1, `a read of the range has found ${JSON.stringify(values)}`);
    const origin = values[0]?.split('/')[0] ?? '';
    if (settled !== undefined && settled === before.settled)
      expectEqual(origin, settled.origin, 'the origin of the range');
    return origin;
  }

  #observe({ nowMs }: AppProcess): Observation {
    const command = this.#pending;
    if (command?.kind === 'import')
      command.isInterrupted ||= this.#operator?.process.alive !== true || nowMs - command.sinceMs > UNINTERRUPTED_MS;
    if (command?.kind !== 'import' || !command.isInterrupted)
      return { settled: this.#settled, interruptions: this.#interruptions };
    this.#interruptions++;
    return { settled: undefined, interruptions: Number.NaN };
  }

  #write(app: AppProcess, prng: Prng, newOrigin?: string): Promise<void> {
    return this.#receipts.issue((id, receipts) => {
      const changesOf = (origin: string): (readonly [string, string])[] => [
        ...KEYS.map((key) => [key, `${newOrigin ?? origin}/${id}`.padEnd(prng.pick([10, 300]))] as const),
        ...receipts,
      ];
      return prng.chance(0.4) ? this.#commitAndCrash(app, prng, changesOf) : this.#commit(app, prng, changesOf);
    });
  }

  async #commit(
    app: AppProcess,
    prng: Prng,
    changesOf: (origin: string) => (readonly [string, string])[],
  ): Promise<void> {
    const modes = { pessimistic: prng.chance(0.3), asyncCommit: prng.chance(0.6), onePc: prng.chance(0.6) };
    const before = this.#observe(app);
    await app.client.transaction(async (txn) => {
      const origin = await this.#read(app, prng, before, (key) =>
        modes.pessimistic ? txn.getForUpdate(key) : txn.get(key),
      );
      await app.hesitate(prng);
      for (const [key, value] of shuffled(prng, changesOf(origin))) await txn.put(key, value);
    }, modes);
  }

  /** The client stalls between its prewrites, and never commits its secondary keys. */
  async #commitAndCrash(
    app: AppProcess,
    prng: Prng,
    changesOf: (origin: string) => (readonly [string, string])[],
  ): Promise<void> {
    const { client } = app;
    const before = this.#observe(app);
    const snapshot = await client.snapshot();
    const { ts: startTs } = snapshot;
    const origin = await this.#read(app, prng, before, (key) => snapshot.get(key));
    const changes = shuffled(prng, changesOf(origin));
    const [primary] = prng.pick(changes);
    for (const [key, value] of changes) {
      const isLocked = await prewrite(client, startTs, primary, key, value, prng.pick([500, 3000])).catch(determined);
      if (!isLocked) throw new TransactionAbortedError('a key is locked by another transaction', true);
      if (prng.chance(0.2)) await app.hesitate(prng);
    }
    await commit(client, startTs, primary).catch((cause: unknown) => {
      // An earlier attempt may have committed the key, whose record a deletion has destroyed since.
      throw cause instanceof UndeterminedError ? cause : new UndeterminedError('the commit has failed', { cause });
    });
  }

  async #operate(app: AppProcess, prng: Prng): Promise<void> {
    this.#observe(app);
    this.#operator = app;
    try {
      this.#pending ??= await this.#plan(app, prng);
      this.#settled = undefined;
      const origin = await this.#run(app, this.#pending, prng);
      this.#observe(app);
      this.#pending = undefined;
      this.#settled = { origin };
    } finally {
      if (this.#operator === app) this.#operator = undefined;
    }
    await this.#check(app, prng);
  }

  async #plan(app: AppProcess, prng: Prng): Promise<Command> {
    const name = `${prng.u32()}`;
    // Without a known origin, as after a failed plan, only a deletion or an import gives a known one.
    const origin = this.#settled?.origin;
    if (!this.#hasFlashbacks || origin === undefined || prng.chance(0.5))
      return prng.chance(0.5)
        ? { kind: 'delete' }
        : { kind: 'import', origin: `import-${name}`, sinceMs: app.nowMs, isInterrupted: false };
    if (this.#place !== undefined && prng.chance(0.5)) {
      const path = this.#place.pathOf(`backup-${name}`);
      await backup(app.client, {
        ...this.#locationOf(app, path),
        random: app.env.random,
        raw: false,
        range: rangeOf(app),
      });
      return { kind: 'restore', origin, path };
    }
    const version = await app.client.pd.getTimestamp();
    this.#settled = undefined;
    await app.attempt(() => this.#write(app, prng, `mistake-${name}`));
    return { kind: 'flashback', origin, version };
  }

  /** Returns the origin that the command leaves. */
  async #run(app: AppProcess, command: Command, prng: Prng): Promise<string> {
    const { client, timeoutMs: waitLimitMs } = app;
    if (command.kind === 'delete') {
      await client.deleteRange(INSIDE, `${PREFIX}m0`, app.drawLimits(prng));
      return '';
    }
    if (command.kind === 'import') {
      const loader = new PairLoader(client, { waitLimitMs });
      using _ = addAbortListener(coreOf(client).closed, () => loader.close());
      const pairs = KEYS.map((key) => ({ key: utf8(key), value: utf8(command.origin) }));
      await loader.load(pairs).finally(() => loader.close());
      return command.origin;
    }
    const range = rangeOf(app);
    if (command.kind === 'restore') {
      await client.deleteRange(INSIDE, `${PREFIX}m0`);
      try {
        await restore(client, this.#locationOf(app, command.path));
        return command.origin;
      } catch (error) {
        // A transaction has written the range since its deletion.
        if (!(error instanceof BackupError) || !error.message.includes('--allow-non-empty')) throw error;
        return await this.#run(app, (this.#pending = { kind: 'delete' }), prng);
      }
    }
    try {
      await flashback(client, { version: command.version, range, waitLimitMs });
      return command.origin;
    } catch (error) {
      // A deletion or an import with an unknown outcome may have destroyed the history.
      if (!(error instanceof BackupError) || !error.message.includes(`timestamp ${command.version}`)) throw error;
      return await this.#run(app, (this.#pending = { kind: 'delete' }), prng);
    }
  }

  #locationOf({ env, process }: AppProcess, path: string): Parameters<typeof restore>[1] {
    const disk = must(this.#place, 'a backup has a place').seenBy(env.disk, process);
    return { place: storageOf(path), storage: openStorage({ disk, clock: env.clock }, storageOf(path)) };
  }

  async finish(app: AppProcess, prng: Prng): Promise<boolean> {
    if (this.#pending !== undefined) await this.#operate(app, prng);
    await this.#check(app, prng);
    await this.#receipts.check(app);
    return true;
  }

  splitKey(prng: Prng): SplitKey {
    return { key: utf8(prng.pick([...KEYS, INSIDE, `${PREFIX}z/`])), isRaw: false };
  }
}

function rangeOf({ client }: AppProcess): KeyRange {
  return prefixRange(keyLayoutOf(client).withPrefix(utf8(INSIDE), false));
}

/** A prewrite alone commits nothing. */
function determined(error: unknown): never {
  throw error instanceof UndeterminedError ? error.cause : error;
}
