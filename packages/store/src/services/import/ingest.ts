/**
 * ImportSST/Ingest and MultiIngest. The leader verifies its copies of the SST files, proposes them as one raft entry,
 * and responds when it has applied the entry. A rejection is a region error, as for any other write.
 *
 * A follower whose copy is missing or corrupt recovers from a snapshot of the leader. That works only if the leader can
 * apply the entry, so every condition of the apply step is checked here, before the proposal.
 */
import { compareBytes, EMPTY_BYTES, fromLatin1, probe } from '@tessera/base';
import { keyModeOf } from '@tessera/codec';
import type { KvEngine } from '@tessera/engine';
import { SSTMeta } from '@tessera/proto/import_sstpb';
import { APIVersion, type Context } from '@tessera/proto/kvrpcpb';
import type { Region } from '@tessera/proto/metapb';
import type { RegionKv } from '@tessera/raftstore';
import { keyInRegion, keyNotInRegion, type RegionError, type StorageApi } from '@tessera/storage';
import { rangeOfVersions } from '../../core/history/arriving-versions.ts';
import { type Arrival, combineArrivals, type IngestionRecorder } from '../../core/history/ingestion-recorder.ts';
import { holdRegion } from '../../core/raft/region-read.ts';
import { ImportError } from './import-error.ts';
import type { ImportFiles } from './import-files.ts';
import type { SstValidator } from './sst-validation.ts';

export interface IngestOptions {
  readonly kv: RegionKv;
  readonly engine: KvEngine;
  readonly files: ImportFiles;
  readonly validator: SstValidator;
  readonly recorder: IngestionRecorder;
  readonly api: StorageApi;
  /** Returns the region as this store has applied it, or undefined if it has no replica here. */
  regionOf(regionId: number): Region | undefined;
  /** The number of L0 files at which ingestion is rejected. There is no limit in import mode. */
  level0FilesMax(): number;
}

export type IngestResult = { readonly error?: RegionError | undefined };

/** The message is TiKV's, including its spelling. */
const FILE_MISSING: RegionError = { message: 'The file which would be ingested doest not exist.', staleCommand: {} };

const API_VERSIONS: Readonly<Record<StorageApi, number>> = {
  V1: APIVersion.V1,
  V1ttl: APIVersion.V1TTL,
  V2: APIVersion.V2,
};

export class Ingests {
  readonly #options: IngestOptions;

  constructor(options: IngestOptions) {
    this.#options = options;
  }

  async ingest(context: Context, metas: readonly SSTMeta[]): Promise<IngestResult> {
    const { engine, files, level0FilesMax } = this.#options;
    if (Math.max(...engine.signals().level0Files) >= level0FilesMax()) {
      const reason = 'too many sst files are ingesting';
      return { error: { message: reason, serverIsBusy: { reason } } };
    }
    using pinned = files.pin(metas);
    if (pinned === undefined) return { error: { message: 'ingest file conflict' } };
    return await this.#propose(context, metas);
  }

  async #propose(context: Context, metas: readonly SSTMeta[]): Promise<IngestResult> {
    const { kv, files, validator, recorder, regionOf } = this.#options;
    // A leader that has applied all earlier terms knows which files have been ingested.
    const held = await holdRegion(kv, context);
    probe('an ingestion met a changed epoch', held.kind === 'refused' && held.error.epochNotMatch !== undefined);
    if (held.kind === 'refused') return { error: held.error };
    held.release();
    // If the region changes after this point, the epoch check rejects the proposal.
    const region = regionOf(context.regionId);
    const verified: SSTMeta[] = [];
    const arrivals: Arrival[] = [];
    for (const meta of metas) {
      const validated = await files.verify(meta, validator).catch((error: unknown) => {
        if (error instanceof ImportError) return error;
        throw error;
      });
      if (validated === undefined) return { error: FILE_MISSING };
      if (validated instanceof ImportError) return { error: { message: validated.message } };
      const { summary, isRestored } = validated;
      const [first, last] = [fromLatin1(summary.smallest).subarray(1), fromLatin1(summary.largest).subarray(1)];
      this.#checkApi(meta, first, last);
      for (const key of [first, last]) {
        if (region !== undefined && !keyInRegion(key, region)) return { error: keyNotInRegion(key, region) };
      }
      verified.push(covering(meta, first, last));
      if (summary.versions === undefined) continue;
      arrivals.push({ ...rangeOfVersions(first, last), ...summary.versions, context, isRestored });
    }
    if (metas.some((meta) => files.wasIngested(meta))) return { error: FILE_MISSING };
    if (verified.length === 0) return {};
    const write = (): Promise<RegionError | undefined> =>
      new Promise((written) => kv.ingest(context, verified, { written }));
    const error = await (arrivals.length === 0 ? write() : recorder.run(arrivals.reduce(combineArrivals), write));
    return { error };
  }

  #checkApi(meta: SSTMeta, first: Uint8Array, last: Uint8Array): void {
    const { api } = this.#options;
    // Clients that are unaware of TTL specify V1.
    if (meta.apiVersion === API_VERSIONS[api] || (api === 'V1ttl' && meta.apiVersion === APIVersion.V1)) return;
    // TiDB's keys have the same encoding in V1 and V2.
    const isTidb = keyModeOf(first) === 'tidb' && keyModeOf(last) === 'tidb';
    const hasTtl = api === 'V1ttl' || meta.apiVersion === APIVersion.V1TTL;
    if (!isTidb || hasTtl) throw new ImportError('Importing a SST file with imcompatible api version');
  }
}

/**
 * Widens the range that the client declared until it covers the keys of the file. Change feeds and log backups rely on
 * that range. TiKV does not compare it with the file, so a narrower range is not an error.
 */
function covering(meta: SSTMeta, first: Uint8Array, last: Uint8Array): SSTMeta {
  const { start = EMPTY_BYTES, end = EMPTY_BYTES } = meta.range ?? {};
  const startsLate = compareBytes(start, first) > 0;
  const endsEarly = end.length > 0 && compareBytes(end, last) < 0;
  if (!startsLate && !endsEarly) return meta;
  const range = { start: startsLate ? first : start, end: endsEarly ? last : end };
  return SSTMeta.decode(SSTMeta.encode({ ...meta, range }));
}
