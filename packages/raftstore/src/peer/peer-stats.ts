/**
 * The traffic counters of a peer. Apply counts writes, `storage` counts the data read (through `RegionView.flow`), and
 * the service counts requests.
 */
import { WORK } from '@tessera/codec';
import type { ReadFlow, RowSampler } from '@tessera/storage';

/** Request kinds, named as in pdpb.QueryStats. */
export const QUERY_KINDS = [
  'gc',
  'get',
  'scan',
  'coprocessor',
  'delete',
  'deleteRange',
  'put',
  'prewrite',
  'acquirePessimisticLock',
  'commit',
  'rollback',
] as const;
export type QueryKind = (typeof QUERY_KINDS)[number];

const READ_KINDS = (['get', 'scan', 'coprocessor'] as const).map((kind) => QUERY_KINDS.indexOf(kind));

/** Returns the number of read requests. */
export function readQueriesOf({ queries }: Pick<ReadTraffic, 'queries'>): number {
  let sum = 0;
  for (const kind of READ_KINDS) sum += queries[kind] as number;
  return sum;
}

const GET = QUERY_KINDS.indexOf('get');
const SETUP_WORK = QUERY_KINDS.map((kind) =>
  kind === 'scan' ? WORK.seek : kind === 'coprocessor' ? WORK.plan : WORK.proposal,
);

/** Returns the work of a request for `count` keys, without its rows and its raft entry. */
export function requestWork(kind: number, count: number): number {
  return WORK.request + (kind === GET ? count * WORK.lookup : (SETUP_WORK[kind] as number));
}

/** Reads and requests since the last report. */
export interface ReadTraffic {
  readonly bytesRead: number;
  readonly keysRead: number;
  /** Request counts, indexed like `QUERY_KINDS`. */
  readonly queries: readonly number[];
}

/** The last reported values of the cumulative counters. Region and store heartbeats each have their own. */
class TrafficMark {
  #bytesRead = 0;
  #keysRead = 0;
  #queries: readonly number[] = NO_QUERIES;

  /** Whether there was no traffic since the last `take`. */
  isCurrent({ bytesRead, keysRead, queries }: PeerStats): boolean {
    if (bytesRead !== this.#bytesRead || keysRead !== this.#keysRead) return false;
    for (let kind = 0; kind < queries.length; kind++) if (queries[kind] !== this.#queries[kind]) return false;
    return true;
  }

  /** Returns the traffic since the last call. */
  take({ bytesRead, keysRead, queries }: PeerStats): ReadTraffic {
    const reported = this.#queries;
    const traffic = {
      bytesRead: bytesRead - this.#bytesRead,
      keysRead: keysRead - this.#keysRead,
      queries: queries.map((count, kind) => count - (reported[kind] as number)),
    };
    this.#bytesRead = bytesRead;
    this.#keysRead = keysRead;
    this.#queries = [...queries];
    return traffic;
  }
}

export const NO_QUERIES: readonly number[] = QUERY_KINDS.map(() => 0);

// HOT: a few additions per request.
export class PeerStats implements ReadFlow {
  /** Increases whenever the peer processes an IngestSST entry, which changes data without notifying listeners. */
  ingestions = 0;
  bytesWritten = 0;
  keysWritten = 0;
  /** The read counters are cumulative since the peer was created. */
  bytesRead = 0;
  keysRead = 0;
  timedMs = 0;
  offLoopMs = 0;
  sampler: RowSampler | undefined;
  readonly queries: number[] = [...NO_QUERIES];
  /** The cumulative work of requests and applied entries. */
  #work = 0;
  readonly reportedForRegion = new TrafficMark();
  readonly reportedForStore = new TrafficMark();
  /** Size estimates. Undefined if they must be recomputed. */
  sizeBytes: number | undefined;
  keys: number | undefined;
  /** The monotonic time of the estimates. */
  measuredMs = 0;
  /** The bytes written since a split check last found the region within its limits. */
  bytesSinceCheck = 0;
  /** When the write counters were last reset. */
  takenWallMs = 0;
  /** When this peer became the leader. A member that has not responded since then counts as down from that time. */
  leaderSinceMs = 0;
  /** When the leader last received a message from each member, by peer id. */
  readonly lastContactMs = new Map<number, number>();
  /** The members that the last heartbeat to PD reported as pending. */
  readonly pending = new Set<number>();

  /** All work since the peer was created, in the unit of `WORK`. */
  get work(): number {
    return this.#work + this.keysRead * WORK.keyRead + this.bytesRead * WORK.byteRead;
  }

  queried(kind: number, count: number): void {
    this.queries[kind] = (this.queries[kind] as number) + count;
    this.#work += requestWork(kind, count);
  }

  /** Counts an applied entry of writes. */
  wrote(bytes: number, keys: number): void {
    this.#work += WORK.entry + keys * WORK.keyWritten + bytes * WORK.byteWritten;
    this.grew(bytes, keys);
  }

  /** Counts new data. Ingested SST files cause no work per key. */
  grew(bytes: number, keys: number): void {
    this.bytesWritten += bytes;
    this.keysWritten += keys;
    this.bytesSinceCheck += bytes;
  }

  /** Resets the counters when this peer becomes the leader. The previous leader reports the earlier traffic. */
  lead(nowMs: number, wallMs: number): void {
    this.leaderSinceMs = nowMs;
    this.lastContactMs.clear();
    this.pending.clear();
    this.reportedForRegion.take(this);
    this.clear(wallMs);
  }

  clear(wallMs: number): void {
    this.bytesWritten = 0;
    this.keysWritten = 0;
    this.takenWallMs = wallMs;
  }

  resized(): void {
    this.sizeBytes = undefined;
    this.keys = undefined;
  }
}
