/**
 * Watches on the key-value store. A watch is a cursor into the revision history and buffers no events, so a slow
 * consumer uses no memory. The consumer gets the next revisions whenever it is writable. If compaction passes the
 * cursor, the watch ends with the compaction revision, as in etcd.
 */
import type { KeyVersion, MvccKv } from './mvcc-kv.ts';

export interface WatchEvent {
  readonly kv: KeyVersion;
  /** Undefined if it was not requested, the key is new, or the version has been compacted. */
  readonly previous: KeyVersion | undefined;
}

export interface WatchOptions {
  readonly from: string;
  readonly to: string | undefined;
  /** The first revision to deliver. 0 means the next one. */
  readonly startRevision: number;
  readonly withPrevious: boolean;
  readonly skipPuts?: boolean;
  readonly skipDeletes?: boolean;
}

export interface WatchConsumer {
  /** If false, delivery pauses. Call {@link Watch.pump} when the consumer is writable again. */
  readonly writable: boolean;
  /** Receives a non-empty batch with the events of complete revisions, up to `revision`. */
  events(events: readonly WatchEvent[], revision: number): void;
  /** Called when the watch ends because the history before `compactRevision` has been compacted. */
  compacted(compactRevision: number): void;
}

/** Batch limits, which bound the size of a message. A batch always consists of complete revisions. */
const BATCH_EVENTS = 1000; // DRAWN: 2
const BATCH_BYTES = 4 << 20;

export class Watch {
  readonly #kv: MvccKv;
  readonly #options: WatchOptions;
  readonly #consumer: WatchConsumer;
  readonly #onEnd: (watch: Watch) => void;
  #nextRevision: number;

  constructor(kv: MvccKv, options: WatchOptions, consumer: WatchConsumer, onEnd: (watch: Watch) => void) {
    this.#kv = kv;
    this.#options = options;
    this.#consumer = consumer;
    this.#onEnd = onEnd;
    this.#nextRevision = options.startRevision > 0 ? options.startRevision : kv.revision + 1;
  }

  /** Whether all matching events up to the current revision have been delivered. */
  get synced(): boolean {
    return this.#nextRevision > this.#kv.revision;
  }

  /** Delivers pending events for as long as the consumer is writable. */
  pump(): void {
    while (!this.synced && this.#consumer.writable) {
      if (this.#nextRevision < this.#kv.compactRevision) {
        this.#onEnd(this);
        this.#consumer.compacted(this.#kv.compactRevision);
        return;
      }
      this.#next();
    }
  }

  #next(): void {
    const events: WatchEvent[] = [];
    let revision = this.#kv.revision;
    let bytes = 0;
    for (const kv of this.#kv.events(this.#nextRevision)) {
      const full = events.length >= BATCH_EVENTS || bytes >= BATCH_BYTES;
      if (full && kv.modRevision !== events.at(-1)?.kv.modRevision) {
        revision = kv.modRevision - 1;
        break;
      }
      if (!this.#matches(kv)) continue;
      bytes += kv.value.length + kv.key.length;
      events.push({ kv, previous: this.#options.withPrevious ? this.#kv.previousOf(kv) : undefined });
    }
    this.#nextRevision = revision + 1;
    if (events.length > 0) this.#consumer.events(events, revision);
  }

  #matches(kv: KeyVersion): boolean {
    const { from, to, skipPuts, skipDeletes } = this.#options;
    if (kv.key < from || (to !== undefined && kv.key >= to)) return false;
    return kv.version === 0 ? skipDeletes !== true : skipPuts !== true;
  }

  cancel(): void {
    this.#onEnd(this);
  }
}

export class WatchHub {
  readonly #kv: MvccKv;
  readonly #watches = new Set<Watch>();

  constructor(kv: MvccKv) {
    this.#kv = kv;
  }

  /**
   * Opens a watch. Delivery starts at the next {@link Watch.pump}, which the caller invokes after announcing the watch.
   */
  open(options: WatchOptions, consumer: WatchConsumer): Watch {
    const watch = new Watch(this.#kv, options, consumer, (ended) => this.#watches.delete(ended));
    this.#watches.add(watch);
    return watch;
  }

  /** Delivers new events to all watches. Call it when the store has changed. */
  pump(): void {
    for (const watch of this.#watches) watch.pump();
  }
}
