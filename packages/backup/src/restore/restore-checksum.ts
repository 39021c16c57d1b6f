/** Compares the contents of a cluster with the full backup that has just been restored into it. */

import { compareBytes, equalBytes, type KeyRange, plural, toHex } from '@tessera/base';
import type { Client } from '@tessera/client';
import { keyLayoutOf } from '@tessera/client/extension';
import { decodeBytes, decodeRawValue, laterTs, physicalMsOf } from '@tessera/codec';
import { HistoryRecords, historyStart } from '@tessera/history';
import type { File } from '@tessera/proto/backup';
import { BackupError } from '../common/backup-error.ts';
import { SafePoint } from '../common/safe-point.ts';
import type { ChainBackup } from '../format/chain.ts';
import { readSst } from '../format/read-sst.ts';
import { dryRun } from '../snapshot/range-backup.ts';
import { scanBoundsOf } from './check-empty.ts';

/** Stores expire keys by their own clocks, which may be ahead of PD's by this much. */
const CLOCK_SKEW_SECONDS = 60;
const ADVICE =
  'Make sure that no client writes to the target during a restore, and restore into an empty cluster again';

interface Sums {
  readonly crc: bigint;
  readonly pairs: number;
  readonly bytes: number;
}

/** `ranges` are the ranges of the backup in the target. `isMoved` means that the keys have a new keyspace prefix. */
export async function checkRestored(
  client: Client,
  backup: ChainBackup,
  ranges: readonly KeyRange[],
  isMoved: boolean,
): Promise<void> {
  const { isRawKv, apiVersion, files } = backup.meta;
  const [found, expected] = [sumsOf(await readBack(client, backup, ranges, false)), sumsOf(files)];
  // The CRC includes the keyspace prefix. With another prefix, only the counts and sizes can be compared.
  const isSame = ({ pairs, bytes, crc }: Sums): boolean =>
    pairs === expected.pairs && (isMoved ? bytes === expected.bytes : crc === expected.crc);
  if (isSame(found)) return;
  // BR and releases up to 0.10 back up the long values of transactions with the raw keys of API V1.
  if (isRawKv && apiVersion === 0 && isSame(sumsOf(await readBack(client, backup, ranges, true)))) return;
  // Keys with a TTL may have expired since the backup, and the checksums cannot tell those from lost keys.
  if (isRawKv && apiVersion !== 0 && found.pairs < expected.pairs) return await compareRawKeys(client, backup, ranges);
  const text = ({ pairs, bytes, crc }: Sums): string =>
    `${plural(pairs, 'key')}, ${plural(bytes, 'byte')} and checksum ${crc}`;
  const mismatch = `the cluster has ${text(found)}, but the backup has ${text(expected)}`;
  throw new BackupError('Backup:Failed', `checksum mismatch after the restore: ${mismatch}. ${ADVICE}`);
}

async function readBack(
  client: Client,
  { meta }: ChainBackup,
  ranges: readonly KeyRange[],
  hasTxnRows: boolean,
): Promise<File[]> {
  const { isRawKv: raw, apiVersion, endVersion } = meta;
  const read = async (ts: bigint): Promise<File[]> => {
    const found: File[][] = [];
    for (const range of ranges) found.push(await dryRun(client, range, { raw, apiVersion, ts, since: 0n, hasTxnRows }));
    return found.flat();
  };
  return await (raw ? read(endVersion) : withRestoredSnapshot(client, endVersion, ranges, read));
}

/** Calls `read` with the backup timestamp, which excludes concurrent writes, unless the history there is gone. */
export async function withRestoredSnapshot<T>(
  client: Client,
  backupTs: bigint,
  ranges: readonly KeyRange[],
  read: (ts: bigint) => Promise<T>,
): Promise<T> {
  let ts = backupTs;
  for (const range of ranges) ts = laterTs(ts, await historyStart(new HistoryRecords(client.pd), range));
  const hold = (): Promise<SafePoint> => SafePoint.hold(client, ts, { id: `checksum-${ts}` });
  await using _ = await hold().catch(async (error: unknown) => {
    if (!(error instanceof BackupError)) throw error;
    ts = await client.pd.getTimestamp();
    return await hold();
  });
  return await read(ts);
}

function sumsOf(files: readonly File[]): Sums {
  let [crc, pairs, bytes] = [0n, 0, 0];
  for (const { crc64xor, totalKvs, totalBytes } of files) {
    crc ^= crc64xor;
    pairs += totalKvs;
    bytes += totalBytes;
  }
  return { crc, pairs, bytes };
}

/** Compares key by key. The cluster must have exactly the keys of the backup, except for those that have expired. */
async function compareRawKeys(client: Client, backup: ChainBackup, ranges: readonly KeyRange[]): Promise<void> {
  const { meta } = backup;
  const api = meta.apiVersion === 2 ? 'V2' : 'V1ttl';
  const prefixBytes = keyLayoutOf(client).prefix(true).length;
  const mismatch = (key: Uint8Array, how: string): BackupError =>
    new BackupError('Backup:Failed', `checksum mismatch after the restore: key ${toHex(key)} (hex) ${how}. ${ADVICE}`);
  const scan = (async function* () {
    for (const range of ranges) yield* client.raw.scan(scanBoundsOf(client, range, true));
  })();
  let actual = (await scan.next()).value;
  let nowSeconds = 0;
  const compare = async (storedKey: Uint8Array, storedValue: Uint8Array): Promise<void> => {
    const key = (api === 'V2' ? decodeBytes(storedKey) : storedKey).subarray(prefixBytes);
    const { value, expirySeconds } = decodeRawValue(api, storedValue);
    if (actual !== undefined && compareBytes(actual.key, key) <= 0) {
      if (!equalBytes(actual.key, key)) throw mismatch(actual.key, 'is not in the backup');
      if (!equalBytes(actual.value, value)) throw mismatch(key, 'has a different value');
      actual = (await scan.next()).value;
      return;
    }
    const hasExpired = (): boolean => expirySeconds > 0 && expirySeconds <= nowSeconds + CLOCK_SKEW_SECONDS;
    if (!hasExpired()) nowSeconds = physicalMsOf(await client.pd.getTimestamp()) / 1000;
    if (!hasExpired()) throw mismatch(key, 'is missing');
  };
  for (const file of meta.files.toSorted((a, b) => compareBytes(a.startKey, b.startKey)))
    await readSst(backup, file, compare);
  if (actual !== undefined) throw mismatch(actual.key, 'is not in the backup');
}
