/**
 * ImportSST/BatchDownload: several tables of a backup become one that a region can ingest. BatchDownloadLatestMVCC: of each key only the newest version,
 * with its value, so that the history of a log backup's tables need not be loaded (`download_files_ext_*` of TiKV's importer).
 */
import { compareBytes, EMPTY_BYTES } from '@tessera/base';
import { columnFamilyByName, type ExternalTable } from '@tessera/engine';
import { type DownloadRequest, DownloadRequestType, type RangeInit, SSTMeta } from '@tessera/proto/import_sstpb';
import { type DownloadWorld, fetchTable, rewriteTables } from './download.ts';
import { ImportError } from './import-error.ts';
import type { NewTable } from './import-files.ts';

/** The first and last key that is here now, and the tables that have them. */
export interface BatchDownloaded {
  readonly range: RangeInit;
  readonly ssts: readonly SSTMeta[];
}

/** Undefined: nothing of them lies in the region. */
export async function batchDownload(
  world: DownloadWorld,
  request: DownloadRequest,
  latest: boolean,
): Promise<BatchDownloaded | undefined> {
  const meta = commonMeta(request, latest);
  const family = (cfName: string): SSTMeta => copy(meta, { cfName });
  const outputs = latest ? [family('write'), family('default')] : [meta];
  const tables: NewTable[] = [];
  const fetched: (ExternalTable & { readonly name: string })[] = [];
  try {
    for (const output of outputs) tables.push(await world.files.create(output));
    for (const [name, source] of request.ssts) {
      const path = `${tables[0]?.path}.${fetched.length}.fetched`;
      fetched.push({ cf: columnFamilyByName(source.cfName) ?? 0, path, name });
      await fetchTable(world, request, name, source, path).catch((error) => {
        throw new ImportError(`Cannot read ${name}: ${error instanceof Error ? error.message : error}`);
      });
    }
    const rewritten = await rewriteTables(world, copy(request, { sst: meta }), {
      way: latest ? 'latest' : 'all',
      tables: fetched,
      outputs: tables.map(({ path }, i) => ({ path, cf: columnFamilyByName(outputs[i]?.cfName ?? '') ?? 0 })),
    });
    if (rewritten === undefined) return undefined;
    const ssts: SSTMeta[] = [];
    for (const [i, table] of tables.slice(0, rewritten.tables).entries()) {
      const length = (await world.disk.stat(table.path))?.sizeBytes ?? 0;
      await table.keep();
      ssts.push(copy(outputs[i] as SSTMeta, { length }));
    }
    return { range: rewritten.range, ssts };
  } finally {
    for (const table of tables) await table.discard();
    for (const { path } of fetched) await world.disk.remove(path).catch(() => {});
  }
}

function copy<T extends object>(message: T, changes: Partial<T>): T {
  return Object.assign(Object.create(Object.getPrototypeOf(message)), message, changes);
}

/** What the tables have in common, over the range of all. */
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
