/** Records the operations and results of transactions, and checks them against the final state of the stores. */
import type { SimTxn } from './styles.ts';

interface ReadRecord {
  readonly key: string;
  /** Undefined for a locking read of the newest version. */
  readonly ts: bigint | undefined;
  readonly value: string | undefined;
}

export class TxnRecord {
  readonly name: string;
  readonly startTs: bigint;
  readonly pessimistic: boolean;
  readonly reads: ReadRecord[] = [];
  /** Undefined: deleted. */
  readonly writes = new Map<string, string | undefined>();
  /** `aborted` until the commit starts, then `unknown` until the client receives the result. */
  fate: 'aborted' | 'unknown' | 'committed' = 'aborted';
  commitTs = 0n;
  isSerializable = false;

  constructor(name: string, startTs: bigint, pessimistic: boolean) {
    this.name = name;
    this.startTs = startTs;
    this.pessimistic = pessimistic;
  }
}

/** A committed version, as the stores have it. */
export interface Version {
  readonly startTs: bigint;
  readonly commitTs: bigint;
  /** `lock`: the key was locked and not changed. */
  readonly kind: 'put' | 'delete' | 'lock';
  readonly value: string | undefined;
}

/** All versions that were ever committed, by key and oldest first. */
export type Versions = ReadonlyMap<string, readonly Version[]>;

export class TxnHistory {
  readonly records: TxnRecord[] = [];
  /** The highest commit timestamp that was acknowledged to any client. */
  acknowledgedTs = 0n;
  #flaw: string | undefined;

  /** `floor` is the highest commit timestamp that was acknowledged before the start timestamp was requested. */
  begin(client: number, { startTs }: Pick<SimTxn, 'startTs'>, pessimistic: boolean, floor: bigint): TxnRecord {
    const record = new TxnRecord(`${this.records.length + 1} of client ${client}`, startTs, pessimistic);
    if (startTs < floor) this.#flaw ??= `transaction ${record.name} began at ${startTs}, after a commit at ${floor}`;
    this.records.push(record);
    return record;
  }

  committed(record: TxnRecord, commitTs: bigint): void {
    record.fate = 'committed';
    record.commitTs = commitTs;
    if (commitTs > this.acknowledgedTs) this.acknowledgedTs = commitTs;
  }

  /** Returns an inconsistency with `versions`, which must not have been garbage-collected. */
  findFlaw(versions: Versions): string | undefined {
    if (this.#flaw !== undefined) return this.#flaw;
    const strange = findStranger(this.records, versions);
    if (strange !== undefined) return strange;
    for (const record of this.records) {
      const flaw =
        flawOfFate(record, versions) ??
        flawOfReads(record, versions) ??
        flawOfWrites(record, versions) ??
        flawOfSkew(record, versions);
      if (flaw !== undefined) return `transaction ${record.name} (${record.startTs}): ${flaw}`;
    }
    return undefined;
  }
}

function findStranger(records: readonly TxnRecord[], versions: Versions): string | undefined {
  const starts = new Set(records.map(({ startTs }) => startTs));
  for (const [key, all] of versions) {
    for (const { startTs, kind } of all) {
      if (kind !== 'lock' && !starts.has(startTs)) return `${key} has a version of ${startTs}, which is no transaction`;
    }
  }
  return undefined;
}

/** Checks that a transaction is atomic, has one commit timestamp, and has the outcome that its client received. */
function flawOfFate(record: TxnRecord, versions: Versions): string | undefined {
  const { writes, startTs, fate, commitTs } = record;
  const found = [...writes].map(([key, value]) => {
    const own = versions.get(key)?.find((version) => version.startTs === startTs && version.kind !== 'lock');
    return { key, value, own };
  });
  const present = found.filter(({ own }) => own !== undefined);
  const missing = found.find(({ own }) => own === undefined);
  if (fate === 'aborted' && present.length > 0) return `was aborted, and ${present[0]?.key} has its write`;
  if (fate === 'committed' && missing !== undefined)
    return `committed at ${commitTs}, and ${missing.key} lacks its write`;
  if (present.length > 0 && missing !== undefined)
    return `${present[0]?.key} has its write, and ${missing.key} has not`;
  for (const { key, value, own } of present) {
    if (own?.value !== value) return `wrote "${value}" to ${key}, where "${own?.value}" is`;
    if (own?.commitTs !== present[0]?.own?.commitTs) return `committed at two timestamps`;
    if (fate === 'committed' && own?.commitTs !== commitTs)
      return `was acknowledged at ${commitTs}, but committed at ${own?.commitTs}`;
  }
  return undefined;
}

function flawOfReads({ reads, startTs, fate }: TxnRecord, versions: Versions): string | undefined {
  for (const { key, ts, value } of reads) {
    const all = versions.get(key) ?? [];
    if (ts !== undefined) {
      const seen = visibleAt(all, (version) => version.commitTs <= ts);
      if (seen !== value) return `read ${key} at ${ts} as "${value}", which is "${seen}"`;
    } else if (fate !== 'aborted') {
      const own = all.find((version) => version.startTs === startTs);
      if (own === undefined) continue;
      const seen = visibleAt(all, (version) => version.commitTs < own.commitTs);
      if (seen !== value) return `locked ${key} as "${value}" and committed over "${seen}"`;
    }
  }
  return undefined;
}

/** A serializable writer's reads hold at its commit. Another commit at the same timestamp may precede or follow it. */
function flawOfSkew({ isSerializable, reads, writes, startTs }: TxnRecord, versions: Versions): string | undefined {
  const [written = ''] = writes.keys();
  const commitTs = versions.get(written)?.find((version) => version.startTs === startTs)?.commitTs;
  if (!isSerializable || commitTs === undefined) return undefined;
  for (const { key, value } of reads.filter(({ ts }) => ts !== undefined)) {
    const others = (versions.get(key) ?? []).filter((version) => version.startTs !== startTs);
    const seen = [commitTs - 1n, commitTs].map((ts) => visibleAt(others, (version) => version.commitTs <= ts));
    if (!seen.includes(value))
      return `is serializable, but read ${key} as "${value}", which was "${seen[0]}" at its commit`;
  }
  return undefined;
}

function visibleAt(all: readonly Version[], mayBe: (version: Version) => boolean): string | undefined {
  return all.findLast((version) => version.kind !== 'lock' && mayBe(version))?.value;
}

/**
 * If two transactions write a key, the second to commit must have started after the first committed, or waited for its
 * lock.
 */
function flawOfWrites({ writes, startTs, pessimistic }: TxnRecord, versions: Versions): string | undefined {
  if (pessimistic) return undefined;
  for (const key of writes.keys()) {
    const all = versions.get(key) ?? [];
    const own = all.find((version) => version.startTs === startTs);
    if (own === undefined) continue;
    const between = all.find(({ kind, commitTs }) => kind !== 'lock' && commitTs > startTs && commitTs < own.commitTs);
    if (between !== undefined) {
      return `committed ${key} at ${own.commitTs} over ${between.startTs}, committed at ${between.commitTs}`;
    }
  }
  return undefined;
}
