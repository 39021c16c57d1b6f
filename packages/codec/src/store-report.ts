/**
 * What a store reports in each heartbeat beyond TiKV's fields. The report travels as named numbers in
 * `StoreStats.op_latencies`, which every PD accepts and returns unchanged. Only this file knows the names.
 */
import type { UnkeptPromise } from '@tessera/base/config';

export interface StoreReport {
  /** The position of the raft log, from which the next start detects an older copy of the directory. */
  readonly logPosition: number;
  /** The number of replicas that cannot vote, because they may have lost raft log entries. */
  readonly recoveringPeers: number;
  /** How often the store has found a corrupt raft log or an older copy of its directory. */
  readonly logLosses: number;
  readonly diskFault: DiskFault | undefined;
  readonly notices: Notices;
  /** Undefined for a store that does not report its load, such as TiKV. */
  readonly load: LoadReport | undefined;
}

export interface DiskFault {
  readonly condition: 'slow' | 'stalled';
  readonly directory: string;
  readonly delayMs: number;
}

export interface CertificateExpiry {
  readonly type: 'server' | 'ca';
  readonly expiresMs: number;
  /** The time from which the operator is warned. */
  readonly renewMs: number;
}

export interface EncryptionStatus {
  /** Whether new files are encrypted. If not, the sizes are 0. */
  readonly isEnabled: boolean;
  /** The size of the data files that are not encrypted yet. */
  readonly plaintextBytes: number;
  /** The size of the data files that are encrypted with a data key other than the current one. */
  readonly retiredKeyBytes: number;
}

const STALL_CAUSES = ['code', 'gc', 'system'] as const;

/** The stalls of an event loop in the last ten minutes that had one cause. */
export interface RecentStalls {
  readonly cause: (typeof STALL_CAUSES)[number];
  readonly count: number;
  readonly longestMs: number;
}

/** What a server reports about itself: certificates, settings that it does not enforce, encryption and stalls. */
export interface Notices {
  readonly expiries: readonly CertificateExpiry[];
  readonly unkept: readonly UnkeptPromise[];
  readonly encryption?: EncryptionStatus;
  readonly stalls?: readonly RecentStalls[];
}

/** The upper bounds of the latency buckets in seconds, which are TiKV's. One more bucket holds all slower requests. */
export const LATENCY_BOUNDS: readonly number[] = Array.from({ length: 22 }, (_, bucket) => 5e-5 * 2 ** bucket);

/** Counts of requests. */
export interface RequestCounts {
  readonly requests: number;
  /** Region errors, such as NotLeader and ServerIsBusy, which clients retry. */
  readonly regionErrors: number;
  /** Requests that encountered a lock, a write conflict or a deadlock. */
  readonly conflicts: number;
  /** Requests that were invalid, were denied or failed in the store. */
  readonly failures: number;
  /** The number of timed requests in each bucket of {@link LATENCY_BOUNDS}. */
  readonly latencies: readonly number[];
}

export interface DiskReport {
  /** Equal for all stores on the same file system of the same machine. */
  readonly id: number;
  readonly totalBytes: number;
  readonly freeBytes: number;
}

/** The counts cover the `intervalMs` since the previous heartbeat. */
export interface LoadReport extends RequestCounts {
  readonly intervalMs: number;
  /** The CPU time of the store's event loop, or undefined if it is not measured. */
  readonly cpuMs: number | undefined;
  /** The CPU time that the machine and the process's limit had left, or undefined if it is not measured. */
  readonly spareCpuMs?: number | undefined;
  /** The resident set size, or undefined if it is not measured. */
  readonly memoryBytes: number | undefined;
  /** The bytes that each kind of work and each cache holds, for those that hold any. */
  readonly memoryHolders?: Readonly<Record<string, number>> | undefined;
  /** The memory and the number of open files that the system allows the store, if they are known. */
  readonly memoryTotalBytes?: number | undefined;
  readonly descriptorsMax?: number | undefined;
  readonly disk: DiskReport | undefined;
  /** The Tessera release. The version in a store's metadata is that of the TiKV protocol. */
  readonly release: string;
  readonly isEmbedded: boolean;
}

interface Entry {
  readonly key: string;
  readonly value: number;
}

/** Entries hold only numbers, so the release is part of a key. */
const RELEASE = 'release/';
const RELEASE_LENGTH_MAX = 64;
const HOLDER = 'memory-held:';
const UNKEPT = 'unkept-setting:';
/** A heartbeat stays small even if the file sets every such key. The log has all of them. */
const UNKEPT_MAX = 20;

/** A part that is left out is reported as absent. */
export function encodeStoreReport(report: Partial<StoreReport>): Entry[] {
  const { diskFault: fault, notices, load } = report;
  return [
    ...entriesOf({
      'raft-log-position': report.logPosition,
      'raft-log-recovering-peers': report.recoveringPeers,
      'raft-log-losses': report.logLosses,
      ...(fault && { [`disk-${fault.condition}:${fault.directory}`]: fault.delayMs }),
    }),
    ...(notices ? encodeNotices(notices) : []),
    ...(load ? encodeLoad(load) : []),
  ];
}

export function decodeStoreReport(entries: readonly Entry[] = []): StoreReport {
  const values = new Map(entries.map(({ key, value }) => [key, value]));
  const [diskFault] = entries.flatMap(({ key, value: delayMs }) => {
    const [, condition, directory = ''] = /^disk-(slow|stalled):(.*)$/s.exec(key) ?? [];
    return condition === 'slow' || condition === 'stalled' ? [{ condition, directory, delayMs } as const] : [];
  });
  return {
    logPosition: values.get('raft-log-position') ?? 0,
    recoveringPeers: values.get('raft-log-recovering-peers') ?? 0,
    logLosses: values.get('raft-log-losses') ?? 0,
    diskFault,
    notices: decodeNotices(entries),
    load: decodeLoad(values),
  };
}

function entriesOf(values: Readonly<Record<string, number | undefined>>): Entry[] {
  return Object.entries(values).flatMap(([key, value]) =>
    value === undefined ? [] : [{ key, value: Math.max(0, Math.round(value)) }],
  );
}

function encodeLoad(report: LoadReport): Entry[] {
  return entriesOf({
    'load-interval-ms': report.intervalMs,
    'load-requests': report.requests,
    'load-region-errors': report.regionErrors || undefined,
    'load-conflicts': report.conflicts || undefined,
    'load-failures': report.failures || undefined,
    'load-cpu-ms': report.cpuMs,
    'load-spare-cpu-ms': report.spareCpuMs,
    'load-memory-bytes': report.memoryBytes,
    ...Object.fromEntries(report.latencies.map((count, bucket) => [`load-latency-${bucket}`, count || undefined])),
    ...Object.fromEntries(Object.entries(report.memoryHolders ?? {}).map(([name, bytes]) => [HOLDER + name, bytes])),
    'limit-memory-bytes': report.memoryTotalBytes,
    'limit-descriptors': report.descriptorsMax,
    'disk-id': report.disk?.id,
    'disk-total-bytes': report.disk?.totalBytes,
    'disk-free-bytes': report.disk?.freeBytes,
    [RELEASE + report.release]: 1,
    embedded: report.isEmbedded ? 1 : undefined,
  });
}

function decodeLoad(values: ReadonlyMap<string, number>): LoadReport | undefined {
  const intervalMs = values.get('load-interval-ms');
  if (intervalMs === undefined) return undefined;
  const count = (key: string): number => values.get(key) ?? 0;
  const id = values.get('disk-id');
  const release = [...values.keys()].find((key) => key.startsWith(RELEASE)) ?? '';
  const holders = [...values].flatMap(([key, bytes]) =>
    key.startsWith(HOLDER) ? [[key.slice(HOLDER.length), bytes]] : [],
  );
  return {
    intervalMs,
    requests: count('load-requests'),
    regionErrors: count('load-region-errors'),
    conflicts: count('load-conflicts'),
    failures: count('load-failures'),
    latencies: Array.from({ length: LATENCY_BOUNDS.length + 1 }, (_, bucket) => count(`load-latency-${bucket}`)),
    cpuMs: values.get('load-cpu-ms'),
    spareCpuMs: values.get('load-spare-cpu-ms'),
    memoryBytes: values.get('load-memory-bytes'),
    ...(holders.length > 0 && { memoryHolders: Object.fromEntries(holders) }),
    memoryTotalBytes: values.get('limit-memory-bytes'),
    descriptorsMax: values.get('limit-descriptors'),
    disk:
      id === undefined ? undefined : { id, totalBytes: count('disk-total-bytes'), freeBytes: count('disk-free-bytes') },
    release: release.slice(RELEASE.length, RELEASE.length + RELEASE_LENGTH_MAX),
    isEmbedded: values.has('embedded'),
  };
}

/** PD members exchange their notices in the same form. */
export function encodeNotices({ expiries, unkept, encryption, stalls = [] }: Notices): Entry[] {
  return [
    ...stalls.flatMap(({ cause, count, longestMs }) => [
      { key: `stalls:${cause}`, value: count },
      { key: `stall-longest-ms:${cause}`, value: longestMs },
    ]),
    ...expiries.flatMap(({ type, expiresMs, renewMs }) => [
      { key: `certificate-expires:${type}`, value: Math.max(0, expiresMs) },
      { key: `certificate-renew:${type}`, value: Math.max(0, renewMs) },
    ]),
    ...unkept.slice(0, UNKEPT_MAX).map(({ key, reason }) => ({ key: `${UNKEPT}${key}: ${reason}`, value: 1 })),
    ...(encryption === undefined
      ? []
      : [
          { key: 'encryption-enabled', value: Number(encryption.isEnabled) },
          { key: 'encryption-plaintext-bytes', value: encryption.plaintextBytes },
          { key: 'encryption-retired-key-bytes', value: encryption.retiredKeyBytes },
        ]),
  ];
}

/** Skips the values that are not notices. */
export function decodeNotices(values: readonly Entry[]): Notices {
  const find = (name: string): number | undefined => values.find(({ key }) => key === name)?.value;
  const expiries = (['server', 'ca'] as const).flatMap((type) => {
    const [expiresMs, renewMs] = [find(`certificate-expires:${type}`), find(`certificate-renew:${type}`)];
    return expiresMs === undefined || renewMs === undefined ? [] : [{ type, expiresMs, renewMs }];
  });
  const unkept = values.flatMap(({ key: text }) => {
    const [, key, reason = ''] = text.startsWith(UNKEPT)
      ? (/^(.*?): (.*)$/s.exec(text.slice(UNKEPT.length)) ?? [])
      : [];
    return key === undefined ? [] : [{ key, reason }];
  });
  const stalls = STALL_CAUSES.flatMap((cause) => {
    const count = find(`stalls:${cause}`);
    return count === undefined ? [] : [{ cause, count, longestMs: find(`stall-longest-ms:${cause}`) ?? 0 }];
  });
  const notices = { expiries, unkept, ...(stalls.length > 0 && { stalls }) };
  const enabled = find('encryption-enabled');
  if (enabled === undefined) return notices;
  const encryption = {
    isEnabled: enabled === 1,
    plaintextBytes: find('encryption-plaintext-bytes') ?? 0,
    retiredKeyBytes: find('encryption-retired-key-bytes') ?? 0,
  };
  return { ...notices, encryption };
}
