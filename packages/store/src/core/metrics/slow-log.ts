/**
 * Records requests that took longer than `slow-log-threshold`, with their cost. All of them are written to the main log
 * or to a separate file. For GET /slow-log, the most recent ones and the slowest of each earlier minute are kept in
 * memory. A request that is not slow costs only one comparison.
 */
import { type Logger, toHex } from '@tessera/base';
import type { Clock } from '@tessera/env';
import type { RequestWork } from '@tessera/storage';

export interface SlowRequest {
  /** The Unix time of the response, in milliseconds. */
  readonly time: number;
  /** The method name in TiKV's protocol, such as `KvGet`. */
  readonly type: string;
  readonly regionId: number;
  readonly durationMs: number;
  /** The first key of the request, in hex. */
  readonly key?: string | undefined;
  /** A string, because timestamps exceed the precision of JSON numbers. */
  readonly startTs?: string | undefined;
  /** The cost of the request in milliseconds, bytes and counts. Zero values are omitted. */
  readonly details: Readonly<Record<string, number>>;
}

/** The information that identifies a slow request. */
export interface SlowSource {
  readonly method: string;
  readonly regionId: number;
  readonly request: object | undefined;
  readonly work: RequestWork;
}

/**
 * The number of recent requests in memory. If all requests are slow, it fills within seconds, and only the log has the
 * rest.
 */
const KEPT = 1000; // DRAWN: 8
const MINUTE_MS = 60_000;
/** One day, which is the longest period that the console shows. */
const MINUTES_KEPT = 1440;
/** Keys can be several kilobytes long. A prefix of this length is enough to identify one. */
const KEY_BYTES_MAX = 128;

export class SlowLog {
  thresholdMs = Number.POSITIVE_INFINITY;
  readonly #clock: Clock;
  readonly #log: Logger;
  /** Newest last. */
  readonly #requests: SlowRequest[] = [];
  /** The slowest request of each minute among those evicted from `#requests`. Newest last. */
  readonly #older: SlowRequest[] = [];

  constructor(clock: Clock, log: Logger) {
    this.#clock = clock;
    this.#log = log;
  }

  add(source: SlowSource, durationMs: number): void {
    const { key, startTs } = namesOf(source.request);
    const request: SlowRequest = {
      time: Math.round(this.#clock.wallMs()),
      type: source.method,
      regionId: source.regionId,
      durationMs: rounded(durationMs),
      ...(key !== undefined && { key: toHex(key.subarray(0, KEY_BYTES_MAX)) }),
      ...(startTs !== undefined && { startTs: String(startTs) }),
      details: detailsOf(source.work),
    };
    this.#requests.push(request);
    if (this.#requests.length > KEPT) this.#keepIfSlowest(this.#requests.shift() as SlowRequest);
    const { time: _, details, ...fields } = request;
    this.#log.warn?.('slow request', { ...fields, ...details });
  }

  #keepIfSlowest(request: SlowRequest): void {
    const older = this.#older;
    const last = older.at(-1);
    const isSameMinute =
      last !== undefined && Math.floor(last.time / MINUTE_MS) === Math.floor(request.time / MINUTE_MS);
    if (!isSameMinute) older.push(request);
    else if (request.durationMs > last.durationMs) older[older.length - 1] = request;
    if (older.length > MINUTES_KEPT) older.shift();
  }

  /** Newest first. */
  list(sinceMs: number, limit: number): readonly SlowRequest[] {
    const found = [...this.#older, ...this.#requests].filter(({ time }) => time >= sinceMs);
    return found.reverse().slice(0, limit);
  }
}

function detailsOf(work: RequestWork): Record<string, number> {
  const { totalVersions, processedVersions, processedBytes, blocksUsed, blockReads, blockReadBytes, times } = work;
  const counts = { totalVersions, processedVersions, processedBytes, blocksUsed, blockReads, blockReadBytes };
  const { startedMs: _, ...stages } = times ?? { startedMs: 0 };
  const all = Object.entries({ ...counts, writtenBytes: work.writtenBytes, ...stages });
  return Object.fromEntries(all.filter(([, value]) => value > 0).map(([name, value]) => [name, rounded(value)]));
}

const rounded = (value: number): number => Math.round(value * 1000) / 1000;

interface AnyRequest {
  readonly key?: Uint8Array;
  readonly keys?: readonly Uint8Array[];
  readonly mutations?: readonly { readonly key: Uint8Array }[];
  readonly startKey?: Uint8Array;
  readonly primaryLock?: Uint8Array;
  readonly primaryKey?: Uint8Array;
  readonly ranges?: readonly { readonly start?: Uint8Array; readonly startKey?: Uint8Array }[];
  readonly startVersion?: bigint;
  readonly version?: bigint;
  readonly startTs?: bigint;
  readonly lockTs?: bigint;
}

/** Extracts the first key and the start timestamp, whose field names differ between commands. */
export function namesOf(request: object | undefined): { key: Uint8Array | undefined; startTs: bigint | undefined } {
  const any = (request ?? {}) as AnyRequest;
  const [range] = any.ranges ?? [];
  const keys = [any.key, any.keys?.[0], any.mutations?.[0]?.key, any.startKey, any.primaryLock, any.primaryKey];
  return {
    key: [...keys, range?.start, range?.startKey].find((key) => key !== undefined && key.length > 0),
    startTs: [any.startVersion, any.version, any.startTs, any.lockTs].find((ts) => typeof ts === 'bigint' && ts > 0n),
  };
}
