/**
 * ImportSST/BatchDownload merges several SST files of a backup into one that a region can ingest.
 * BatchDownloadLatestMVCC keeps only the newest version of each key, so that the history in a compacted log backup is
 * not loaded. These correspond to `download_files_ext_*` in TiKV's importer.
 */
import { compareBytes, EMPTY_BYTES, ignoreFault } from '@tessera/base';
import type { ExternalSst } from '@tessera/engine';
import { type DownloadRequest, DownloadRequestType, type RangeInit, SSTMeta } from '@tessera/proto/import_sstpb';
import { type DownloadContext, downloadError, fetchTable, rewriteTables } from './download.ts';
import { ImportError } from './import-error.ts';
import { columnFamilyOf, type NewTable } from './import-files.ts';

/** The first and last key that were stored, and the files that contain them. */
export interface BatchDownloaded {
  readonly range: RangeInit;
  readonly ssts: readonly SSTMeta[];
}

/** Returns undefined if no key of the files belongs to the region. */
export async function batchDownload(
  dependencies: DownloadContext,
  request: DownloadRequest,
  latest: boolean,
): Promise<BatchDownloaded | undefined> {
  const meta = commonMeta(request, latest);
  const family = (cfName: string): SSTMeta => copy(meta, { cfName });
  const outputs = latest ? [family('write'), family('default')] : [meta];
  const tables: NewTable[] = [];
  const fetched: (ExternalSst & { readonly name: string })[] = [];
  try {
    for (const output of outputs) tables.push(await dependencies.files.create(output, { replace: true }));
    for (const [name, source] of request.ssts) {
      const path = `${tables[0]?.path}.${fetched.length}.fetched`;
      fetched.push({ cf: columnFamilyOf(source), path, name });
      await fetchTable(dependencies, request, name, source, path).catch((error) => {
        throw downloadError(name, error);
      });
    }
    const rewritten = await rewriteTables(dependencies, copy(request, { sst: meta }), {
      way: latest ? 'latest' : 'all',
      tables: fetched,
      outputs: tables.map(({ path }, i) => ({ path, cf: columnFamilyOf(outputs[i] as SSTMeta) })),
    });
    if (rewritten === undefined) return undefined;
    const ssts: SSTMeta[] = [];
    for (const [i, table] of tables.slice(0, rewritten.tables).entries()) {
      const output = outputs[i] as SSTMeta;
      const validated = await dependencies.validator.validateFile(table.path, columnFamilyOf(output));
      await table.keep(validated);
      ssts.push(copy(output, { length: validated.summary.sizeBytes }));
    }
    return { range: rewritten.range, ssts };
  } finally {
    for (const table of tables) await table.discard();
    for (const { path } of fetched) await dependencies.disk.remove(path).catch(ignoreFault);
  }
}

function copy<T extends object>(message: T, changes: Partial<T>): T {
  return Object.assign(Object.create(Object.getPrototypeOf(message)), message, changes);
}

/** Returns the metadata that all files share, with a range that covers all of them. */
function commonMeta(request: DownloadRequest, latest: boolean): SSTMeta {
  const { sst = new SSTMeta(), ssts, requestType, rewriteRule } = request;
  if (ssts.size === 0) {
    throw new ImportError(
      'batch_download method only accepts multi-file requests, use download for single-file requests',
    );
  }
  if (latest && requestType !== DownloadRequestType.Keyspace) {
    throw new ImportError('merged write+default batch download requires DownloadRequestType::Keyspace');
  }
  if (latest && (rewriteRule?.newTimestamp ?? 0n) !== 0n) {
    throw new ImportError('new timestamp is not supported for merged write+default batch download');
  }
  let { start = EMPTY_BYTES, end = EMPTY_BYTES } = sst.range ?? {};
  const families = new Set([...ssts.values()].map(({ cfName }) => cfName));
  if (sst.cfName !== '') families.add(sst.cfName);
  const isMix = families.size === 2 && families.has('write') && families.has('default');
  if (families.size > 1 && !(latest && isMix)) {
    throw new ImportError(`batch download supports a single column family, got ${[...families].join(', ')}`);
  }
  if (latest && !families.has('write')) throw new ImportError('batch_download_latest_mvcc requires write CF SSTs');
  for (const { regionId, regionEpoch, endKeyExclusive, range } of ssts.values()) {
    const isOther =
      regionId !== sst.regionId ||
      regionEpoch?.version !== sst.regionEpoch?.version ||
      regionEpoch?.confVer !== sst.regionEpoch?.confVer;
    if (isOther) throw new ImportError(`region id or epoch mismatch in different sst meta of region ${sst.regionId}`);
    if (endKeyExclusive !== sst.endKeyExclusive) {
      throw new ImportError('end key exclusive mismatch in different sst meta');
    }
    if (compareBytes(range?.start ?? EMPTY_BYTES, start) < 0) start = range?.start ?? EMPTY_BYTES;
    if (end.length > 0 && compareBytes(range?.end ?? EMPTY_BYTES, end) > 0) end = range?.end ?? EMPTY_BYTES;
  }
  const cfName = latest ? 'write' : ([...families][0] ?? 'default');
  const range = Object.assign(Object.create(Object.getPrototypeOf(sst.range ?? {})), { start, end });
  return copy(sst, { cfName, range });
}
