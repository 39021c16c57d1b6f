/**
 * Persists Raft's appends in order. All queued appends become one frame with one sync (group commit). Snapshots are
 * taken between two frames.
 *
 * If the disk is full, the writer repeatedly halves the placeholder file to free space. If that is not enough, it calls
 * the owner's `full`, and the queued appends wait for `retry`. Any other journal error is fatal: the owner is notified
 * once, and nothing more is written.
 */
import { describeError, formatSize, isError, type Logger } from '@tessera/base';
import { type Clock, type Disk, DiskError, DiskHealth, type SpacePlaceholder, STALL_MS } from '@tessera/env';
import type { Entry, HardState, StorageAppend } from '@tessera/raft';
import type { Journal } from './journal.ts';
import type { StoredSnapshot } from './journal-format.ts';
import { DISK_CHECK_MS } from './member-disks.ts';

export interface LogWriterOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly log: Logger;
  readonly directory: string;
  /** Reserved disk space that is released when the disk is full. */
  readonly placeholder?: SpacePlaceholder | undefined;
  /** A snapshot is taken when the log file exceeds this size. */
  readonly snapshotAfterBytes?: number | undefined;
  /** Called with the duration of each write and sync, for metrics. */
  readonly onSync?: ((durationMs: number, entries: number) => void) | undefined;
}

export interface LogWriterOwner {
  readonly memberId: bigint;
  /** Called, in order, with the appends that have become durable. */
  written(appends: readonly StorageAppend[]): void;
  /** Called when the disk is too full for these entries. They wait for `retry`, and the owner may clear their data. */
  full(entries: readonly Entry[]): void;
  /** Returns the current state, without the hard state, and the written entries after it. */
  snapshot(): {
    readonly snapshot: Omit<StoredSnapshot, 'hardState' | 'content'>;
    readonly content: Promise<Uint8Array>;
    readonly tail: readonly Entry[];
  };
  /** Called when the snapshot at `index` is durable. */
  snapshotWritten(index: number): void;
  failed(error: Error): void;
}

/** A log of this size replays in well under a second. A smaller limit would write the state too often. */
const SNAPSHOT_AFTER_BYTES = 16 << 20; // DRAWN: 8192, 65_536
/** Enough for an hour of timestamp windows and the other changes that keep a cluster available. */
const PLACEHOLDER_BYTES = 256 * 1024;
/** The placeholder is recreated only if the free space is at least this multiple of its size. */
const PLACEHOLDER_FREE_FACTOR = 16;
const PLACEHOLDER_RETRY_MS = 60_000;

export class LogWriter {
  readonly health: DiskHealth;
  readonly #options: LogWriterOptions;
  readonly #journal: Journal;
  readonly #owner: LogWriterOwner;
  #hardState: HardState;
  /** The commit index in the journal, and the one that must get there without waiting for the next entry. */
  #savedCommit: number;
  #dueCommit = 0;
  #queue: StorageAppend[] = [];
  #running = false;
  #stopped = false;
  /** Whether the last write failed because the disk was full. */
  #full = false;
  #snapshotting: Promise<void> | undefined;
  /** The earliest monotonic time for the next attempt to recreate the placeholder. */
  #placeholderMs = 0;
  #idle: (() => void)[] = [];

  constructor(options: LogWriterOptions, journal: Journal, hardState: HardState, owner: LogWriterOwner) {
    this.#options = options;
    this.health = new DiskHealth({ ...options, logDirectory: options.directory, checkMs: DISK_CHECK_MS });
    this.#journal = journal;
    this.#hardState = hardState;
    this.#savedCommit = hardState.commit;
    this.#owner = owner;
  }

  /** Whether the disk was full at the last write. If so, nothing is written until `retry` is called. */
  get full(): boolean {
    return this.#full;
  }

  push(append: StorageAppend): void {
    this.#queue.push(append);
    if (!this.#full) this.#start();
  }

  /** Persists the commit index as soon as an append has raised it to `index`. */
  saveCommit(index: number): void {
    this.#dueCommit = index;
    if (!this.#full && this.#isCommitDue(this.#hardState)) this.#start();
  }

  #isCommitDue({ commit }: HardState): boolean {
    return this.#savedCommit < this.#dueCommit && this.#dueCommit <= commit;
  }

  /** Retries the queued appends. When it resolves, `full` has the outcome. */
  async retry(): Promise<void> {
    this.#start();
    await this.idle();
  }

  /** Resolves when nothing is being written. */
  idle(): Promise<void> {
    return this.#running ? new Promise((resolve) => this.#idle.push(resolve)) : Promise.resolve();
  }

  #start(): void {
    if (!this.#running && !this.#stopped) void this.#run();
  }

  async #run(): Promise<void> {
    this.#running = true;
    try {
      while ((this.#queue.length > 0 || this.#isCommitDue(this.#hardState)) && !this.#stopped) {
        const batch = this.#takeBatch();
        if (!(await this.#write(batch))) {
          this.#queue = [...batch, ...this.#queue];
          this.#owner.full(batch.flatMap(({ entries }) => entries));
          break;
        }
        this.#owner.written(batch);
        // Later appends wait for these operations too.
        const upkeep = this.health.begin('write', `${this.#options.directory}/.`, STALL_MS);
        if (this.#snapshotDue()) await this.#startSnapshot();
        await this.#keepPlaceholder().catch((error: unknown) => {
          if (!(error instanceof DiskError)) throw error;
          this.#options.log.warn?.('failed to reserve disk space', { error: describeError(error) });
        });
        this.health.end(upkeep);
      }
    } catch (error) {
      this.#fail(error);
    }
    this.#running = false;
    for (const resolve of this.#idle.splice(0)) resolve();
  }

  /** A snapshot from the leader is written alone. */
  #takeBatch(): StorageAppend[] {
    const cut = this.#queue.findIndex(({ snapshot }) => snapshot !== undefined);
    return this.#queue.splice(0, cut === -1 ? this.#queue.length : Math.max(1, cut));
  }

  /** Returns false, with nothing written, if the disk is full. */
  async #write(batch: readonly StorageAppend[]): Promise<boolean> {
    const entries = joined(batch);
    const hardState = batch.findLast((append) => append.hardState !== undefined)?.hardState ?? this.#hardState;
    // A change of only the commit index can usually wait for the next frame, because the next leader re-establishes it.
    const mustWrite = batch.some(({ mustSync }) => mustSync) || this.#isCommitDue(hardState);
    const { clock, onSync } = this.#options;
    const startedMs = clock.monotonicMs();
    if (mustWrite) {
      const isSampled = this.health.beginSync();
      const isWritten = await this.#withReservedSpace(() => this.#store(batch, hardState, entries));
      this.health.endSync(isSampled);
      if (!isWritten) return false;
      this.#savedCommit = hardState.commit;
      onSync?.(clock.monotonicMs() - startedMs, entries.length);
    }
    this.#hardState = hardState;
    return true;
  }

  async #store(batch: readonly StorageAppend[], hardState: HardState, entries: readonly Entry[]): Promise<boolean> {
    const given = batch[0]?.snapshot;
    const metadata = given?.metadata;
    if (given === undefined || metadata?.confState === undefined) return await this.#journal.append(hardState, entries);
    await this.#snapshotting;
    const { index, term, confState } = metadata;
    const snapshot = { index, term, confState, hardState, content: given.data };
    if (!(await this.#journal.begin(this.#owner.memberId, hardState, snapshot))) return false;
    return entries.length === 0 || (await this.#journal.append(hardState, entries));
  }

  async #withReservedSpace(store: () => Promise<boolean>): Promise<boolean> {
    const { directory, log, placeholder } = this.#options;
    let hasSpace = await store();
    while (!hasSpace && ((await placeholder?.give()) ?? 0) > 0) {
      log.warn?.('the disk is full: released part of the reserved space', {
        directory,
        left: formatSize(placeholder?.sizeBytes ?? 0),
      });
      hasSpace = await store();
    }
    if (this.#full === hasSpace) {
      if (hasSpace) log.info?.('disk space is available again', { directory });
      else log.error?.('no space left on the disk: all changes are rejected until space is freed', { directory });
    }
    this.#full = !hasSpace;
    return hasSpace;
  }

  async #keepPlaceholder(): Promise<void> {
    const { clock, disk, directory, placeholder } = this.#options;
    const nowMs = clock.monotonicMs();
    if (placeholder === undefined || placeholder.sizeBytes >= PLACEHOLDER_BYTES || nowMs < this.#placeholderMs) return;
    this.#placeholderMs = nowMs + PLACEHOLDER_RETRY_MS;
    const { freeBytes } = await disk.space(directory);
    if (freeBytes >= PLACEHOLDER_FREE_FACTOR * PLACEHOLDER_BYTES) await placeholder.settle(PLACEHOLDER_BYTES);
  }

  #snapshotDue(): boolean {
    const limit = this.#options.snapshotAfterBytes ?? SNAPSHOT_AFTER_BYTES;
    return this.#snapshotting === undefined && this.#journal.fileSizeBytes > limit;
  }

  /** Captures the state synchronously, between two frames, and then writes it concurrently with later frames. */
  async #startSnapshot(): Promise<void> {
    const { snapshot, content, tail } = this.#owner.snapshot();
    const hardState = this.#hardState;
    if (!(await this.#journal.startFile(snapshot.index, hardState, tail))) return;
    const { index } = snapshot;
    this.#snapshotting = content
      .then((encoded) => this.#journal.writeSnapshot({ ...snapshot, content: encoded, hardState }))
      .then((isWritten) => {
        if (isWritten) this.#owner.snapshotWritten(index);
        else this.#options.log.warn?.('not enough disk space for a snapshot, so the log keeps growing', { index });
      })
      .catch((error: unknown) => this.#fail(error))
      .finally(() => {
        this.#snapshotting = undefined;
      });
  }

  /** The first error stops the log. */
  #fail(error: unknown): void {
    if (this.#stopped) return;
    this.#stopped = true;
    this.#options.log.error?.('journal failed, stopping', { error: describeError(error) });
    this.#owner.failed(isError(error) ? error : new Error(String(error)));
  }

  /** Waits for writes in progress, then closes the journal. */
  async close(): Promise<void> {
    await this.idle();
    this.#stopped = true;
    await this.#snapshotting;
    await this.#journal.close();
  }
}

/** Concatenates the entries of all appends. Each append replaces the entries at and after its first index. */
function joined(batch: readonly StorageAppend[]): readonly Entry[] {
  const [first, ...others] = batch;
  if (first === undefined || others.length === 0) return first?.entries ?? [];
  let entries = [...first.entries];
  for (const append of others) {
    const start = append.entries[0]?.index;
    if (start === undefined) continue;
    const from = entries[0]?.index ?? start;
    entries.length = Math.max(0, Math.min(entries.length, start - from));
    if (entries.length === 0) entries = [...append.entries];
    else for (const entry of append.entries) entries.push(entry);
  }
  return entries;
}
