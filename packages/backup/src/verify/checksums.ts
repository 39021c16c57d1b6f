/** Has the stores compute the checksums of key ranges, and compares such checksums. */
import { compareBytes, type KeyRange, must, overlapping } from '@tessera/base';
import { addFingerprints } from '@tessera/codec';
import { storageOf } from '@tessera/external-storage';
import type { BulkCluster } from '../common/bulk-cluster.ts';
import type { Checksum, RangeChecksum } from '../format/manifest.ts';
import type { Part } from '../snapshot/checkpoints.ts';
import { RangeBackup, type RangeListener, type RangeRequest } from '../snapshot/range-backup.ts';

export type { Checksum, RangeChecksum };

export const NO_KEYS: Checksum = { pairs: 0, bytes: 0, crc64xor: 0n, fingerprint: 0n };

export type ChecksumRead = Pick<RangeRequest, 'raw' | 'ts' | 'apiVersion' | 'rawSnapshot' | 'signal'>;

/** Combines the checksums of disjoint ranges. */
function addChecksums(a: Checksum, b: Checksum): Checksum {
  const [one, other] = [a.fingerprint, b.fingerprint];
  return {
    pairs: a.pairs + b.pairs,
    bytes: a.bytes + b.bytes,
    crc64xor: a.crc64xor ^ b.crc64xor,
    fingerprint: one === undefined || other === undefined ? undefined : addFingerprints(one, other),
  };
}

/** `isMoved` means that the keys have different keyspace prefixes, so that their CRCs cannot be compared. */
export function isSameChecksum(a: Checksum, b: Checksum, isMoved = false): boolean {
  const hasFingerprints = a.fingerprint !== undefined && b.fingerprint !== undefined;
  return (
    a.pairs === b.pairs &&
    a.bytes === b.bytes &&
    (isMoved || a.crc64xor === b.crc64xor) &&
    (!hasFingerprints || a.fingerprint === b.fingerprint)
  );
}

/** Returns the checksums of parts that cover the ranges, in key order. Each range must be within one data set. */
export async function readChecksums(
  cluster: BulkCluster,
  ranges: readonly KeyRange[],
  read: ChecksumRead,
  regions?: RangeListener['regions'],
): Promise<RangeChecksum[]> {
  const parts: RangeChecksum[] = [];
  await readerOf(cluster, read, parts, regions).run(ranges);
  return parts.sort((a, b) => compareBytes(a.startKey, b.startKey));
}

/** Returns one checksum for each of the disjoint ranges. */
export async function readChecksumOfEach(
  cluster: BulkCluster,
  ranges: readonly KeyRange[],
  read: ChecksumRead,
): Promise<Checksum[]> {
  const parts = await readChecksums(cluster, ranges, read);
  return ranges.map((range) => overlapping(parts, range).reduce<Checksum>(addChecksums, NO_KEYS));
}

export async function readChecksum(
  cluster: BulkCluster,
  ranges: readonly KeyRange[],
  read: ChecksumRead,
): Promise<Checksum> {
  return (await readChecksums(cluster, ranges, read)).reduce<Checksum>(addChecksums, NO_KEYS);
}

/** Returns the checksum of as much of the start of the range as a store reads for one request. */
export async function readFirstChecksum(
  cluster: BulkCluster,
  range: KeyRange,
  read: ChecksumRead,
): Promise<RangeChecksum> {
  const parts: RangeChecksum[] = [];
  await readerOf(cluster, read, parts).runFirstPart(range);
  const { endKey } = must(parts.at(-1), 'a request that succeeds covers a part of its range');
  return { ...parts.reduce<Checksum>(addChecksums, NO_KEYS), startKey: range.startKey, endKey };
}

function readerOf(
  cluster: BulkCluster,
  read: ChecksumRead,
  parts: RangeChecksum[],
  regions: RangeListener['regions'] = () => {},
): RangeBackup {
  const request = { ...read, place: storageOf('noop://'), since: 0n, compress: false, isChecksumOnly: true };
  return new RangeBackup(cluster, request, { part: (part) => void parts.push(checksumOfPart(part)), regions });
}

/** A store that does not know `checksum_only` runs a backup that stores nothing, and lists its files by name. */
function checksumOfPart({ startKey, endKey, files }: Part): RangeChecksum {
  const hasFingerprint = files[0]?.name === '';
  const total = files
    .map(({ totalKvs: pairs, totalBytes: bytes, crc64xor, fingerprint }) => ({ pairs, bytes, crc64xor, fingerprint }))
    .reduce<Checksum>(addChecksums, NO_KEYS);
  const fingerprint = hasFingerprint ? total.fingerprint : undefined;
  return { ...total, fingerprint, startKey: startKey.slice(), endKey: endKey.slice() };
}
