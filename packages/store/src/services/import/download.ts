/**
 * ImportSST/Download fetches an SST file of a backup from external storage and validates it. The file is rewritten if
 * the client requests another key prefix or timestamp, or if only part of it belongs to the region. This corresponds to
 * `do_download_ext` in TiKV's `components/sst_importer/src/sst_importer.rs`.
 */

import { createDecipheriv } from 'node:crypto';
import { ignoreFault, isError } from '@tessera/base';
import { EngineError, type ExternalSst, externalTableBounds } from '@tessera/engine';
import type { Cancellation, Clock, Disk, Helpers, Memory } from '@tessera/env';
import { openStorage } from '@tessera/external-storage';
import { DownloadRequest, type RangeInit, type SSTMeta } from '@tessera/proto/import_sstpb';
import type { BackgroundMetrics } from '../../core/metrics/background-metrics.ts';
import { cipherOf } from '../backup/backup-sst.ts';
import { ImportError, isDiskFull } from './import-error.ts';
import { columnFamilyOf, type ImportFiles } from './import-files.ts';
import { Rewrite } from './rewrite.ts';
import { job, type Rewriting, type Rewritten } from './rewrite-ssts.ts';
import type { SstValidator } from './sst-validation.ts';

/** Files are fetched in chunks, because a restore runs many downloads of about 100 MiB at the same time. */
const PIECE_BYTES = 4 * 1024 * 1024;

export interface DownloadContext {
  readonly disk: Disk;
  readonly helpers: Helpers;
  /** Cancelled when the store stops. */
  readonly cancellation: Cancellation;
  /** The disk of `local://` storage, which does not use the store's encryption. */
  readonly outside: Disk;
  readonly clock: Clock;
  readonly memory: Memory | undefined;
  readonly files: ImportFiles;
  readonly validator: SstValidator;
  /** Throws `DiskSpaceNotEnough` if the disk is full or almost full. */
  readonly checkSpace: () => void;
  readonly throttle: (bytes: number) => Promise<void>;
  readonly background: BackgroundMetrics;
}

/** Returns the first and last key that were stored, without the data prefix, or undefined if there are none. */
export async function download(
  dependencies: DownloadContext,
  request: DownloadRequest,
): Promise<RangeInit | undefined> {
  const { sst: meta, name } = request;
  if (meta === undefined) throw new ImportError('invalid Download request: the `sst` field is missing');
  const table = await dependencies.files.create(meta, { replace: true });
  const fetched: ExternalSst = { cf: columnFamilyOf(meta), path: `${table.path}.fetched` };
  try {
    await fetchTable(dependencies, request, name, meta, fetched.path);
    const fetchedMs = dependencies.clock.monotonicMs();
    const range = await fit(dependencies, request, fetched, table.path);
    dependencies.background.imports.rewritten(dependencies.clock.monotonicMs() - fetchedMs);
    if (range === undefined) await table.discard();
    else {
      const isRestored = !request.isRawKv && (request.rewriteRule?.newTimestamp ?? 0n) === 0n;
      await table.keep({ ...(await dependencies.validator.validateFile(table.path, fetched.cf)), isRestored });
    }
    return range;
  } catch (error) {
    await table.discard();
    throw downloadError(name, error);
  } finally {
    await dependencies.disk.remove(fetched.path).catch(ignoreFault);
  }
}

/** Adds the name of the backup file to an error. */
export function downloadError(name: string, error: unknown): unknown {
  if (isDiskFull(error)) return error;
  // Clients do not retry a file that is reported as corrupted.
  const isCorrupt = error instanceof EngineError && ['KV:Engine:Corruption', 'KV:Engine:Invalid'].includes(error.code);
  const reason = isError(error) ? error.message : error;
  return new ImportError(`Cannot read ${name}: ${isCorrupt ? 'the file is corrupted: ' : ''}${reason}`);
}

/** Moves the fetched file to `path`, and rewrites it if necessary. */
async function fit(
  dependencies: DownloadContext,
  request: DownloadRequest,
  fetched: ExternalSst,
  path: string,
): Promise<RangeInit | undefined> {
  const { smallest, largest } = await externalTableBounds(dependencies.disk, fetched);
  const [start, end] = [smallest.subarray(1), largest.subarray(1)];
  if (new Rewrite(request).leaves(start, end)) {
    await dependencies.disk.rename(fetched.path, path);
    return { start, end };
  }
  const outputs = [{ cf: fetched.cf, path }];
  return (await rewriteTables(dependencies, request, { way: 'one', tables: [fetched], outputs }))?.range;
}

/** Returns undefined if no key belongs to the region. */
export function rewriteTables(
  { disk, helpers, cancellation }: DownloadContext,
  { sst, rewriteRule, requestType }: DownloadRequest,
  rewriting: Rewriting,
): Promise<Rewritten | undefined> {
  const request = DownloadRequest.encode({ sst, rewriteRule, requestType }).slice();
  return helpers.run(job, { ...rewriting, request }, { disk, cancellation, isAwaited: true, answer: () => undefined });
}

/** Copies a file of a backup to `path` and decrypts it. */
export async function fetchTable(
  { disk, outside, clock, memory, throttle, background, checkSpace }: DownloadContext,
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
    for (let more = true; more;) {
      checkSpace();
      // Reading one extra byte shows whether the file continues, without another request.
      const read = await storage.read(name, size, pieceBytes + 1);
      more = read.length > pieceBytes;
      const piece = read.subarray(0, pieceBytes);
      await file.write(decipher?.update(piece) ?? piece, size);
      size += piece.length;
      memory?.received?.(piece.length);
    }
    if (meta.length > 0 && meta.length !== size)
      throw new ImportError(`the file has ${size} bytes, expect ${meta.length}`);
    await file.sync();
  } finally {
    await file.close();
  }
  background.imports.downloaded(size, readMs - beganMs, clock.monotonicMs() - readMs);
}
