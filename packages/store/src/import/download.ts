/**
 * ImportSST/Download: a table of a backup comes from external storage to this store. Its keys get another prefix, or another timestamp, when the
 * client asks for that; then, or when only a part of the table lies in the region, it is written anew. TiKV's `do_download_ext` in
 * `components/sst_importer/src/sst_importer.rs`.
 */
import { createDecipheriv } from 'node:crypto';
import { columnFamilyByName, type ExternalTable, externalTableBounds } from '@tessera/engine';
import type { Cancellation, Clock, Disk, Helpers, Memory } from '@tessera/env';
import { openStorage } from '@tessera/external-storage';
import { DownloadRequest, type RangeInit, type SSTMeta } from '@tessera/proto/import_sstpb';
import { cipherOf } from '../backup/backup-table.ts';
import type { BackgroundMetrics } from '../metrics/background-metrics.ts';
import { ImportError } from './import-error.ts';
import type { ImportFiles } from './import-files.ts';
import { Rewrite } from './rewrite.ts';
import { job, type Rewriting, type Rewritten } from './rewrite-tables.ts';

/** A restore has many downloads under way, of some 100 MiB each. */
const PIECE_BYTES = 4 * 1024 * 1024;

export interface DownloadWorld {
  readonly disk: Disk;
  readonly helpers: Helpers;
  /** When the store stops. */
  readonly cancellation: Cancellation;
  /** Where external storage in directories lies. */
  readonly outside: Disk;
  readonly clock: Clock;
  readonly memory: Memory | undefined;
  readonly files: ImportFiles;
  readonly throttle: (bytes: number) => Promise<void>;
  readonly background: BackgroundMetrics;
}

/** First and last key that are here now, without the prefix of data keys; undefined: none. */
export async function download(world: DownloadWorld, request: DownloadRequest): Promise<RangeInit | undefined> {
  const { sst: meta, name } = request;
  if (meta === undefined) throw new ImportError('a download names a table');
  const table = await world.files.create(meta);
  const fetched: ExternalTable = { cf: columnFamilyByName(meta.cfName) ?? 0, path: `${table.path}.fetched` };
  try {
    await fetchTable(world, request, name, meta, fetched.path);
    const fetchedMs = world.clock.monotonicMs();
    const range = await fit(world, request, fetched, table.path);
    world.background.imports.rewritten(world.clock.monotonicMs() - fetchedMs);
    if (range === undefined) await table.discard();
    else await table.keep();
    return range;
  } catch (error) {
    await table.discard();
    throw new ImportError(`Cannot read ${name}: ${error instanceof Error ? error.message : error}`);
  } finally {
    await world.disk.remove(fetched.path).catch(() => {});
  }
}

/** Makes the table at `path` of the fetched one. */
async function fit(
  world: DownloadWorld,
  request: DownloadRequest,
  fetched: ExternalTable,
  path: string,
): Promise<RangeInit | undefined> {
  const { smallest, largest } = await externalTableBounds(world.disk, fetched);
  const [start, end] = [smallest.subarray(1), largest.subarray(1)];
  if (new Rewrite(request).leaves(start, end)) {
    await world.disk.rename(fetched.path, path);
    return { start, end };
  }
  const outputs = [{ cf: fetched.cf, path }];
  return (await rewriteTables(world, request, { way: 'one', tables: [fetched], outputs }))?.range;
}

/** Undefined: no row lies in the region. */
export function rewriteTables(
  { disk, helpers, cancellation }: DownloadWorld,
  { sst, rewriteRule, requestType }: DownloadRequest,
  rewriting: Rewriting,
): Promise<Rewritten | undefined> {
  const request = DownloadRequest.encode({ sst, rewriteRule, requestType }).slice();
  return helpers.run(job, { ...rewriting, request }, { disk, cancellation, answer: () => undefined });
}

/** The table of a backup as it was written there, decrypted. */
export async function fetchTable(
  { disk, outside, clock, memory, throttle, background }: DownloadWorld,
  { storageBackend, cipherInfo }: DownloadRequest,
  name: string,
  meta: SSTMeta,
  path: string,
): Promise<void> {
  const storage = openStorage(
    { disk: outside, clock, asked: background.storageAsked.bind(background) },
    storageBackend,
  );
  const beganMs = clock.monotonicMs();
  await throttle(meta.length);
  const readMs = clock.monotonicMs();
  const cipher = cipherOf(cipherInfo);
  const decipher = cipher && createDecipheriv(cipher.name, cipher.key, meta.cipherIv);
  const pieceBytes = meta.length > PIECE_BYTES ? PIECE_BYTES : Number.POSITIVE_INFINITY;
  let size = 0;
  const file = await disk.open(path, 'create');
  try {
    for (let more = true; more; ) {
      // One byte more tells whether the file goes on, without another request.
      const read = await storage.read(name, size, pieceBytes + 1);
      more = read.length > pieceBytes;
      const piece = read.subarray(0, pieceBytes);
      await file.write(decipher?.update(piece) ?? piece, size);
      size += piece.length;
      memory?.received?.(piece.length);
    }
    if (meta.length > 0 && meta.length !== size) throw new ImportError(`it has ${size} bytes, expect ${meta.length}`);
    await file.sync();
  } finally {
    await file.close();
  }
  background.imports.downloaded(size, readMs - beganMs, clock.monotonicMs() - readMs);
}
