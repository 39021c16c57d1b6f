/**
 * `tessera copy`: runs attempts (`copy-attempt.ts`) until the copy is done.
 *
 * A command that starts always takes over at once, so that a restart after a kill does not wait. The command that it
 * replaced stands by, and takes the copy back if the record stops changing.
 */

import { describeError, must, TesseraError } from '@tessera/base';
import {
  type Client,
  ClosedError,
  InvalidArgumentError,
  RequestRejectedError,
  SnapshotTooOldError,
  WatchTooFarBehindError,
} from '@tessera/client';
import { clockOf, inKeyspace } from '@tessera/client/extension';
import { WRITES_FENCED } from '@tessera/codec/error-texts';
import { backoffMs, orAborted, sleep } from '@tessera/env';
import { PdError } from '@tessera/pd-client';
import type { IncomingCopy } from '@tessera/pd-client/copy-records';
import { BackupError } from '../common/backup-error.ts';
import { BulkCluster } from '../common/bulk-cluster.ts';
import { type AttemptResult, CopyAttempt, type CopyEvent, type CopyMode, CutoverError } from './copy-attempt.ts';
import { incomingRecord, outgoingRecord, Superseded } from './copy-records.ts';
import { CopyScope } from './copy-scope.ts';
import { COPY_STOPPED_MS, sourceFailureOf } from './copy-status.ts';
import { newCommandId, TargetLease } from './target-lease.ts';
import { SourceWatch } from './watch-source.ts';

/** A batch of this size makes SST files of a useful size, and holds about a second of the changes that a copy can apply. */
const BUFFER_BYTES = 32 * 1024 * 1024;
const RETRY = { baseMs: 250, capMs: 5000 };
/** Without `--follow`, the command fails after this long without progress, as a backup does. */
const FAILING_MS_MAX = 180_000;
const STANDBY_POLL_MS = 1000;
const SOURCE_POLL_MS = 2000;
const WARNINGS_MAX = 100;

export interface CopyOptions {
  readonly mode: CopyMode;
  /** The locations of the databases, for messages. */
  readonly sourceName: string;
  readonly targetName: string;
  /** Stops the command. The same call resumes the copy. */
  readonly signal?: AbortSignal | undefined;
  /** Overwrites the ranges in which a complete target differs from the source. By default a difference stops the copy. */
  readonly repair?: boolean | undefined;
  /** The rate at which a follower compares the two databases. By default the CPU time is limited instead. */
  readonly verifyBytesPerSec?: number | undefined;
  /** The size up to which data is collected in memory. Tests reduce it. */
  readonly bufferBytes?: number | undefined;
  readonly onEvent?: ((event: CopyEvent) => void) | undefined;
}

export interface CopyResult extends Partial<AttemptResult> {
  readonly outcome: NonNullable<IncomingCopy['outcome']>;
  /** The timestamp of the source whose state the target had when it was opened. */
  readonly ts: bigint;
}

/** Resolves when the target has been opened, by this command or by another one. */
export async function copy(source: Client, target: Client, options: CopyOptions): Promise<CopyResult> {
  if (source.clusterId === target.clusterId) {
    const text = `the source and the target are the same database, or copies of one directory (cluster ID ${source.clusterId})`;
    throw new BackupError('Backup:Refused', `${text}: choose a new target`);
  }
  return await new CopyCommand(inKeyspace(source, undefined), inKeyspace(target, undefined), options).run();
}

class CopyCommand {
  readonly #source: Client;
  readonly #target: Client;
  readonly #options: CopyOptions;
  readonly #commandId: string;
  readonly #sourceWatch: SourceWatch;
  readonly #sourceClients = new Map<number | undefined, Client>();
  readonly #warnings = new Set<string>();
  /** The ID of the copy, once this command has worked on it. */
  #copyId: string | undefined;
  /** The writer name of a command that has stopped saving the record, and may be replaced. */
  #silentWriter: string | undefined;
  #failure: { readonly sinceMs: number; readonly message: string } | undefined;
  #retries = 0;
  #comparesAllKeys = false;

  constructor(source: Client, target: Client, options: CopyOptions) {
    this.#source = source;
    this.#target = target;
    this.#options = options;
    this.#commandId = newCommandId(target);
    this.#sourceWatch = new SourceWatch(source, target);
  }

  async run(): Promise<CopyResult> {
    const clock = clockOf(this.#target);
    const { mode, signal } = this.#options;
    for (let attempt = 1; ; attempt++) {
      try {
        const result = (await this.#attempt(`${this.#commandId}${attempt}`)) ?? (await this.#standBy());
        if (result !== undefined) return result;
      } catch (error) {
        if (error instanceof CutoverError) throw error;
        signal?.throwIfAborted();
        if (!isTransient(error)) throw error;
        if (error instanceof WatchTooFarBehindError || error instanceof SnapshotTooOldError)
          this.#comparesAllKeys = true;
        const message = describeError(error);
        this.#failure = { sinceMs: this.#failure?.sinceMs ?? clock.monotonicMs(), message };
        if (mode !== 'follow' && clock.monotonicMs() - this.#failure.sinceMs > FAILING_MS_MAX) throw error;
        if (!isTakeover(error)) this.#report({ kind: 'warning', message: `retrying after a failure: ${message}` });
        await sleep(clock, backoffMs(RETRY, this.#retries++), signal);
      }
    }
  }

  /** Returns undefined if another command owns the copy or has finished it. */
  async #attempt(writer: string): Promise<CopyResult | undefined> {
    const {
      mode,
      targetName,
      signal,
      bufferBytes = BUFFER_BYTES,
      repair: repairs = false,
      verifyBytesPerSec,
    } = this.#options;
    using lease = new TargetLease(this.#target, writer, signal);
    using source = new BulkCluster(this.#source);
    const isFirst = this.#copyId === undefined;
    const open = async (): Promise<CopyScope> => {
      const scope = await CopyScope.open(source, lease.cluster, writer);
      if (isFirst) await this.#checkSource(source, scope, lease.signal);
      return scope;
    };
    // A command that has lost its source must still notice a promotion, so it turns to the target first.
    if (isFirst && (await this.#adoptEnded(await incomingRecord(lease.cluster, signal).load(), source, lease.signal)))
      return undefined;
    let scope = isFirst ? await orAborted(open(), lease.signal) : undefined;
    const choose = async (found: IncomingCopy | undefined): Promise<IncomingCopy | undefined> =>
      isFirst && (await this.#adoptEnded(found, source, lease.signal))
        ? undefined
        : this.#choose(found, scope, lease.signal);
    try {
      if (!(await orAborted(lease.acquire(choose), lease.signal))) return undefined;
      this.#copyId = lease.record.id;
      scope ??= await orAborted(open(), lease.signal);
      const context = { source, lease, scope, bufferBytes, sourceClientOf: this.#sourceClientOf };
      const options = {
        mode,
        targetName,
        repairs,
        verifyBytesPerSec,
        report: this.#report,
        comparesAllKeys: this.#comparesAllKeys,
      };
      await using attempt = new CopyAttempt(context, options);
      if (mode === 'follow') void this.#watchSource(lease);
      const running = attempt.run();
      // A cutover must see the abort itself, to reopen the source.
      const result = await (mode === 'cutover' ? running : orAborted(running, lease.signal));
      return { ...result, outcome: mode === 'cutover' ? 'cutover' : 'snapshot', ts: BigInt(lease.record.appliedTs) };
    } catch (error) {
      // A target that was rejected is left as it was found.
      if (lease.phase === 'checking' && !lease.signal.aborted) {
        await lease.release(undefined);
        this.#copyId = undefined;
      } else if (lease.phase !== undefined && mode === 'follow' && !lease.signal.aborted && !isTransient(error)) {
        await Promise.allSettled([lease.update({ error: describeError(error) })]);
      }
      throw lease.signal.aborted && !(error instanceof CutoverError) ? lease.signal.reason : error;
    }
  }

  /** Runs until the lease ends, and never rejects. The attempt itself reports a source that cannot be reached. */
  async #watchSource(lease: TargetLease): Promise<void> {
    const { signal } = lease;
    while (!signal.aborted) {
      const [checked] = await Promise.allSettled([this.#sourceWatch.check(signal)]);
      if (checked.status === 'fulfilled' && !signal.aborted) {
        lease.note(checked.value);
        const message = sourceFailureOf(lease.record);
        if (message !== undefined) this.#report({ kind: 'warning', message: `the copy ${message}` });
      }
      await Promise.allSettled([sleep(lease.cluster.clock, SOURCE_POLL_MS, signal)]);
    }
  }

  /** Adopts a copy that ended before this command could join it, so that repeating a command is harmless. */
  async #adoptEnded(found: IncomingCopy | undefined, source: BulkCluster, signal: AbortSignal): Promise<boolean> {
    if (this.#options.mode === 'snapshot' || found?.sourceId !== `${this.#source.clusterId}`) return false;
    const hasEnded =
      found.outcome === 'cutover'
        ? (await outgoingRecord(source, signal).load())?.targetId === `${this.#target.clusterId}`
        : found.outcome === 'promotion' && this.#failure !== undefined;
    if (hasEnded) this.#copyId = found.id;
    return hasEnded;
  }

  async #checkSource(source: BulkCluster, scope: CopyScope, signal: AbortSignal): Promise<void> {
    const { mode } = this.#options;
    const incoming = await incomingRecord(source, signal).load();
    if (incoming !== undefined && incoming.phase !== 'done' && (mode === 'cutover' || incoming.phase !== 'following')) {
      const text = `the source is itself the target of an unfinished copy of ${incoming.source}`;
      throw new BackupError('Backup:Refused', `${text}: finish that copy first`);
    }
    if (mode !== 'snapshot') await scope.checkFollowable(signal);
    const outgoing = mode === 'cutover' ? await outgoingRecord(source, signal).load() : undefined;
    if (outgoing === undefined || outgoing.targetId === `${this.#target.clusterId}`) return;
    const text = `the source has already moved to ${outgoing.target}`;
    throw new BackupError('Backup:Refused', `${text}: use that database, or run "tessera copy reopen" on the source`);
  }

  /** Returns the record to continue with, or undefined if the copy is another command's or is done. */
  async #choose(
    found: IncomingCopy | undefined,
    scope: CopyScope | undefined,
    signal: AbortSignal,
  ): Promise<IncomingCopy | undefined> {
    const { mode, sourceName } = this.#options;
    const sourceId = `${this.#source.clusterId}`;
    if (this.#copyId !== undefined) {
      const isFree = found?.writer.startsWith(this.#commandId) === true || found?.writer === this.#silentWriter;
      return found !== undefined && found.phase !== 'done' && isFree
        ? { ...found, error: this.#failure?.message }
        : undefined;
    }
    if (found !== undefined && found.phase !== 'done') {
      if (found.sourceId !== sourceId) {
        const text = `the target is a copy of another database, ${found.source} (cluster ID ${found.sourceId})`;
        throw new BackupError('Backup:Refused', `${text}: use that source, or choose a new target`);
      }
      // Following was requested for a standby, which must not be opened while its source accepts writes.
      if (mode === 'snapshot' && found.follows) {
        const text = 'the target follows this source: pass --follow to continue, or run "tessera copy cutover"';
        throw new BackupError('Backup:Refused', text);
      }
      return { ...found, follows: mode !== 'snapshot', error: undefined };
    }
    // A misspelled target must not stop the writes of the source.
    if (mode === 'cutover') {
      const text = 'no copy into the target is in progress: check the target, or start "tessera copy --follow" first';
      throw new BackupError('Backup:Refused', text);
    }
    await must(scope, 'the first attempt has checked the source').checkTargetEmpty(signal);
    if (mode === 'follow') await scope?.checkNoOwnKeyspaces();
    const savedTs = `${await this.#target.pd.getTimestamp()}`;
    const positions = { appliedTs: '0', pendingTs: '0', rawTs: '0', lagMs: 0, mustVerify: true };
    return {
      id: savedTs,
      sourceId,
      source: sourceName,
      phase: 'checking',
      follows: mode !== 'snapshot',
      writer: '',
      savedTs,
      ...positions,
    };
  }

  /** Waits until the copy is done, or until its owner has stopped. Returns undefined in the latter case. */
  async #standBy(): Promise<CopyResult | undefined> {
    const { mode, signal } = this.#options;
    using target = new BulkCluster(this.#target);
    const { clock } = target;
    for (let savedTs = '', changedMs = 0; ; await sleep(clock, STANDBY_POLL_MS, signal)) {
      const found = await incomingRecord(target, signal).load();
      if (found === undefined || found.id !== this.#copyId)
        throw new BackupError('Backup:Refused', 'another command has ended this copy: see "tessera copy status"');
      const { outcome } = found;
      if (outcome !== undefined && (mode === 'follow' || outcome === mode))
        return { outcome, ts: BigInt(found.appliedTs) };
      // Only a follower takes the copy back. A cutover must not pause writes long after it was requested.
      if (mode !== 'follow')
        throw new BackupError('Backup:Refused', 'another command has taken over this copy: see "tessera copy status"');
      this.#report({
        kind: 'warning',
        message: 'a cutover or another command has taken over the copy, and this one stands by',
      });
      if (found.savedTs !== savedTs) [savedTs, changedMs] = [found.savedTs, clock.monotonicMs()];
      if (clock.monotonicMs() - changedMs < COPY_STOPPED_MS) continue;
      this.#silentWriter = found.writer;
      this.#failure = undefined;
      return undefined;
    }
  }

  readonly #sourceClientOf = (keyspaceId: number | undefined): Client => {
    const client = this.#sourceClients.get(keyspaceId) ?? inKeyspace(this.#source, keyspaceId);
    this.#sourceClients.set(keyspaceId, client);
    return client;
  };

  /** Each warning is reported once. */
  readonly #report = (event: CopyEvent): void => {
    if (event.kind === 'warning') {
      if (this.#warnings.has(event.message)) return;
      if (this.#warnings.size === WARNINGS_MAX) this.#warnings.clear();
      this.#warnings.add(event.message);
    } else {
      [this.#failure, this.#retries] = [undefined, 0];
      if (event.kind !== 'loading') this.#comparesAllKeys = false;
    }
    this.#options.onEvent?.(event);
  };
}

/** The stores or PD have rejected this command because another one has the lease, or because the lease has expired. */
function isTakeover(error: unknown): boolean {
  return error instanceof Superseded || WRITES_FENCED.isIn(describeError(error));
}

/** Whether a new attempt may succeed. Rejections and bugs are final. */
function isTransient(error: unknown): boolean {
  if (isTakeover(error)) return true;
  if (error instanceof PdError) return error.kind === 'unavailable' || error.kind === 'deadline';
  if (error instanceof RequestRejectedError || error instanceof InvalidArgumentError || error instanceof ClosedError)
    return false;
  return error instanceof TesseraError && error.code !== 'Backup:Refused';
}
