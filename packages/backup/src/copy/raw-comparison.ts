/**
 * Compares the raw keys of a standby with those of its source, in API V2. The target has no snapshot that corresponds to
 * one of the source, so a key that differs is only a suspect. It is a difference if the change feed reports no change
 * of it up to a later timestamp, and if it is not about to expire.
 */
import { equalBytes, type KeyRange, overlapping, rangesOverlap, successor, unionOf } from '@tessera/base';
import type { Client } from '@tessera/client';
import { keyLayoutOf } from '@tessera/client/extension';
import { BulkCluster } from '../common/bulk-cluster.ts';
import type { DataSet } from '../common/inventory.ts';
import { scanBoundsOf } from '../restore/check-empty.ts';
import {
  type Checksum,
  isSameChecksum,
  readChecksum,
  readChecksumOfEach,
  readChecksums,
  readFirstChecksum,
} from '../verify/checksums.ts';
import { unstableRanges } from '../verify/difference.ts';
import type { Difference, PartComparison } from './compare-checksums.ts';
import type { CopyContext } from './copy-context.ts';
import type { RawFollower } from './raw-follower.ts';
import { differences, scanPages } from './scan-pages.ts';

/** A step ends after this many suspects, because following pauses while they are checked. */
const SUSPECTS_MAX = 1024;
/** A response may have 256 MiB, and a value 8 MiB. */
const READ_KEYS = 16;
/** A key is copied with its remaining TTL, so it expires a little later or earlier in the target. */
const TTL_SLACK_SECONDS = 60;

export interface RawStep extends PartComparison {
  /** The keys that differed, without the keyspace prefix. */
  readonly suspects: readonly Uint8Array[];
}

export class RawComparison {
  readonly #context: CopyContext;
  readonly #follower: RawFollower;

  constructor(context: CopyContext, follower: RawFollower) {
    this.#context = context;
    this.#follower = follower;
  }

  #clientsOf({ keyspace }: DataSet): readonly [source: Client, target: Client] {
    return [this.#context.sourceClientOf(keyspace?.id), this.#context.lease.clientOf(keyspace?.id)];
  }

  /** May run while changes are applied. */
  async compareFirstPart(set: DataSet): Promise<RawStep> {
    const { signal } = this.#context.lease;
    const [source, target] = this.#clientsOf(set);
    using from = new BulkCluster(source);
    using to = new BulkCluster(target);
    const read = { raw: true, ts: 0n, signal };
    const wanted = await readFirstChecksum(from, set, read);
    const { endKey, bytes } = wanted;
    const suspects: Uint8Array[] = [];
    if (isSameChecksum(wanted, await readChecksum(to, [wanted], read))) return { endKey, bytes, suspects };
    const bounds = scanBoundsOf(source, wanted, true);
    const pagesOf = ({ raw }: Client) => scanPages((options) => raw.scan(options), bounds, signal);
    for await (const writes of differences(pagesOf(source), pagesOf(target))) {
      for (const { key } of writes) {
        if (suspects.push(key.slice()) < SUSPECTS_MAX) continue;
        return { endKey: successor(keyLayoutOf(source).withPrefix(key, true)), bytes, suspects };
      }
    }
    return { endKey, bytes, suspects };
  }

  /** Compares all raw keys at full speed. It applies raw changes, so nothing else may do that meanwhile. */
  async compareAll(): Promise<Difference | undefined> {
    for await (const set of this.#mismatches()) {
      for (let rest: DataSet | undefined = set; rest !== undefined;) {
        const { endKey, suspects }: RawStep = await this.compareFirstPart(rest);
        const difference = await this.confirm({ ...rest, endKey }, suspects);
        if (difference !== undefined) return difference;
        rest = equalBytes(endKey, set.endKey) ? undefined : { ...set, startKey: endKey };
      }
    }
    return undefined;
  }

  /** Yields the parts of the data sets whose checksums differ. */
  async *#mismatches(): AsyncGenerator<DataSet> {
    const read = { raw: true, ts: 0n, signal: this.#context.lease.signal };
    for (const set of this.#context.scope.raw) {
      const [source, target] = this.#clientsOf(set);
      using from = new BulkCluster(source);
      using to = new BulkCluster(target);
      const wanted = await readChecksums(from, [set], read);
      const found = await readChecksumOfEach(to, wanted, read);
      for (const [i, part] of wanted.entries())
        if (!isSameChecksum(part, found[i] as Checksum)) yield { ...set, startKey: part.startKey, endKey: part.endKey };
    }
  }

  /** Applies raw changes, so nothing else may do that meanwhile. */
  async confirm(set: DataSet, suspects: readonly Uint8Array[]): Promise<Difference | undefined> {
    const { signal } = this.#context.lease;
    const [source, target] = this.#clientsOf(set);
    const beganTs = await source.pd.getTimestamp();
    /** The keys that still differ, each with the only side that has it, if there is one. */
    const differing: { readonly key: Uint8Array; readonly holder: Client | undefined }[] = [];
    for (let at = 0; at < suspects.length; at += READ_KEYS) {
      const keys = suspects.slice(at, at + READ_KEYS);
      const [wanted, found] = await Promise.all([source, target].map(({ raw }) => raw.batchGet(keys, { signal })));
      for (const [i, key] of keys.entries()) {
        const [one, other] = [wanted?.[i], found?.[i]];
        if (one !== undefined && other !== undefined) {
          if (!equalBytes(one, other)) differing.push({ key, holder: undefined });
        } else if (one !== other) differing.push({ key, holder: one === undefined ? target : source });
      }
    }
    if (differing.length === 0) return undefined;
    const changed: KeyRange[] = [];
    await this.#follower.apply(await source.pd.getTimestamp(), (range) => {
      if (rangesOverlap(range, set)) changed.push(range);
    });
    const explained = unionOf([...changed, ...(await unstableRanges(source, beganTs, true))]);
    for (const { key, holder } of differing) {
      const firstKey = keyLayoutOf(source).withPrefix(key, true);
      if (overlapping(explained, { startKey: firstKey, endKey: successor(firstKey) }).length > 0) continue;
      const ttlSeconds = holder === undefined ? 0 : await holder.raw.getTtl(key, { signal });
      if (ttlSeconds === 0 || (ttlSeconds ?? 0) > TTL_SLACK_SECONDS) return { set, range: set, firstKey };
    }
    return undefined;
  }
}
