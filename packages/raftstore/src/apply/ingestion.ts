/**
 * IngestSST: adds SST files that a client has uploaded to every member of a region to that region's data.
 *
 *   entry -> the region pauses apply -> the files of all waiting regions are ingested together -> the region resumes
 *
 * The engine persists the files before the applied index. After a crash in between, the entry is applied again with the
 * same files, so they are kept until the applied index is durable too. A member with a missing or corrupt file halts
 * before the entry (`Peer.halted`) and requests a snapshot from its leader.
 */
import { assert, describeError, probe, reportUnexpected, TesseraError, toHex } from '@tessera/base';
import { DATA_PREFIX } from '@tessera/codec';
import {
  EngineError,
  type ExternalSst,
  externalTableBounds,
  type KvEngine,
  readExternalTable,
  WriteBatch,
} from '@tessera/engine';
import { SSTMeta } from '@tessera/proto/import_sstpb';
import type { Region } from '@tessera/proto/metapb';
import { CmdType, type Request } from '@tessera/proto/raft_cmdpb';
import { epochNotMatch, keyInRegion, keyNotInRegion, type RegionError, regionNotFound } from '@tessera/storage';
import { UnknownEntryError } from '../common/errors.ts';
import type { ImportedTables } from '../common/ports.ts';
import type { Peer } from '../peer/peer.ts';
import { sameEpoch } from '../region/region.ts';
import type { Snapshots } from '../snapshot/snapshots.ts';
import type { DiskSpace } from '../store/disk-space.ts';
import type { WritingStore } from '../store/store-core.ts';

/** If no other flush persists the applied index within this many ticks, flush so that the files can be released. */
const RELEASE_TICKS = 100;
const UUID_BYTES = 16;

/** Validates an SST file's metadata identically on every replica, like TiKV's `check_sst_for_ingestion`. */
export function tableFlaw(meta: SSTMeta, region: Region): RegionError | undefined {
  if (meta.uuid.length !== UUID_BYTES) return { message: `invalid uuid of ${meta.uuid.length} bytes` };
  if (meta.cfName !== 'default' && meta.cfName !== 'write') return { message: `invalid cf name ${meta.cfName}` };
  if (meta.regionId !== region.id) return regionNotFound(meta.regionId);
  if (!sameEpoch(meta.regionEpoch, region.regionEpoch)) return epochNotMatch(meta.regionEpoch, region, [region]);
  const start = meta.range?.start ?? new Uint8Array(0);
  const end = meta.range?.end ?? new Uint8Array(0);
  const outside = [start, end].find((key) => !keyInRegion(key, region));
  return outside === undefined ? undefined : keyNotInRegion(outside, region);
}

/**
 * Returns a command's SST files and the proposer's error. As in TiKV, files before an invalid one are still ingested.
 */
export function tablesOf(
  requests: readonly Request[],
  region: Region,
): { readonly metas: readonly SSTMeta[]; readonly error: RegionError | undefined } {
  const metas: SSTMeta[] = [];
  for (const { cmdType, ingestSst } of requests) {
    if (cmdType !== CmdType.IngestSST || ingestSst?.sst === undefined) {
      throw new UnknownEntryError('it combines IngestSST with other requests');
    }
    const error = tableFlaw(ingestSst.sst, region);
    if (error !== undefined) return { metas, error };
    metas.push(ingestSst.sst);
  }
  return { metas, error: undefined };
}

interface Job {
  readonly peer: Peer;
  readonly index: number;
  readonly metas: readonly SSTMeta[];
  outcome: Outcome;
}

export type Outcome = 'wait' | 'ingested' | { readonly failure: string };

export interface IngestingStore extends WritingStore {
  readonly space: DiskSpace;
  readonly snapshots: Snapshots;
  readonly beforeWrite: () => void;
}

export class Ingestion {
  readonly #store: IngestingStore;
  readonly #imports: ImportedTables | undefined;
  /** At most one job per region, because apply pauses at its entry. */
  readonly #jobs = new Map<Peer, Job>();
  #running = false;
  /** The peers whose files are being ingested right now. */
  #held: ReadonlySet<Peer> = new Set();
  /** Ingested files whose applied index is in the next engine write. */
  #taken: SSTMeta[] = [];
  /** Files that can be released once the engine has persisted `sequence`. */
  #done: { readonly sequence: number; readonly metas: readonly SSTMeta[] }[] = [];
  #ticks = 0;

  constructor(store: IngestingStore, imports: ImportedTables | undefined) {
    this.#store = store;
    this.#imports = imports;
  }

  /** Returns the ingestion outcome for the entry at `index`. Call it again after `mayGoOn` returns true. */
  take(peer: Peer, index: number, metas: readonly SSTMeta[]): Outcome {
    const job = this.#jobs.get(peer);
    if (job === undefined) {
      // Copy the metadata, because it outlives the entry's borrowed bytes.
      const own = metas.map((meta) => SSTMeta.decode(SSTMeta.encode(meta)));
      this.#jobs.set(peer, { peer, index, metas: own, outcome: 'wait' });
      return 'wait';
    }
    assert(job.index === index, 'a region ingests the SST files of one entry at a time');
    if (job.outcome === 'wait') return 'wait';
    this.#jobs.delete(peer);
    probe('a raft entry ingested SST files', job.outcome === 'ingested');
    if (job.outcome === 'ingested') this.#taken.push(...job.metas);
    return job.outcome;
  }

  /**
   * While its files are being ingested, a peer must not be destroyed or install a snapshot. The files would overwrite
   * the newer state.
   */
  holds(peer: Peer): boolean {
    return this.#held.has(peer);
  }

  mayGoOn(peer: Peer): boolean {
    const job = this.#jobs.get(peer);
    if (job?.outcome !== 'wait') return true;
    this.#begin();
    return false;
  }

  /** Called when the entries applied so far have been written to the engine at `sequence`. */
  onWritten(sequence: number): void {
    if (this.#taken.length > 0) this.#done.push({ sequence, metas: this.#taken });
    this.#taken = [];
    this.#begin();
  }

  /** Discards the job of a peer that is destroyed or replaced by a snapshot. */
  drop(peer: Peer): void {
    assert(!this.#held.has(peer), 'a peer is not replaced or destroyed during SST ingestion');
    this.#jobs.delete(peer);
  }

  #begin(): void {
    if (this.#running || this.#jobs.size === 0) return;
    this.#running = true;
    const store = this.#store;
    const work = this.#run().then(
      () => {
        this.#running = false;
        store.schedule();
      },
      (error) => store.fail(error),
    );
    store.snapshots.underWay.add(work);
  }

  /** Skips regions that are about to install a snapshot, which already contains the files' data. */
  #due(): Job[] {
    const isDue = ({ peer, outcome }: Job): boolean =>
      outcome === 'wait' && !peer.destroyed && peer.incoming === undefined;
    return [...this.#jobs.values()].filter(isDue);
  }

  async #run(): Promise<void> {
    for (let jobs = this.#due(); jobs.length > 0 && !this.#store.stopped; jobs = this.#due()) {
      this.#held = new Set(jobs.map(({ peer }) => peer));
      await this.#ingest(jobs);
      this.#held = new Set();
      this.#store.schedule();
    }
  }

  async #ingest(jobs: readonly Job[]): Promise<void> {
    const found: { readonly job: Job; readonly tables: readonly ExternalSst[] }[] = [];
    for (const job of jobs) {
      try {
        found.push({ job, tables: await this.#locate(job.peer.region, job.metas) });
      } catch (error) {
        reportUnexpected(this.#store.env.log, error, TesseraError);
        job.outcome = { failure: describeError(error) };
      }
    }
    if (found.length === 0) return;
    const failure = await this.#bringIn(found.flatMap(({ tables }) => tables));
    for (const { job, tables } of found) {
      // One bad file fails the whole ingestion, so retry each region separately.
      const own = failure === undefined || found.length === 1 ? failure : await this.#bringIn(tables);
      job.outcome = own === undefined ? 'ingested' : { failure: own };
    }
  }

  async #locate(region: Region, metas: readonly SSTMeta[]): Promise<ExternalSst[]> {
    const { env } = this.#store;
    const imports = this.#imports;
    if (imports === undefined) throw new UnknownEntryError('SST ingestion is not enabled on this store');
    const tables: ExternalSst[] = [];
    for (const meta of metas) {
      const table = await imports.locate(meta);
      // Do not trust the client's metadata. A file must never change another region's data.
      const { smallest, largest } = await externalTableBounds(env.disk, table);
      const outside = [smallest, largest].find(
        (key) => key[0] !== DATA_PREFIX || !keyInRegion(key.subarray(1), region),
      );
      if (outside !== undefined)
        throw new UnknownEntryError(`${table.path} holds the key ${toHex(outside)} of another region`);
      tables.push(table);
    }
    return tables;
  }

  /** Returns the reason if the files are invalid or corrupt. Rejects if the engine or the disk fails. */
  async #bringIn(tables: readonly ExternalSst[]): Promise<string | undefined> {
    const store = this.#store;
    try {
      await store.space.whenSpaceAvailable(async () => {
        if (store.stopped) return;
        if (store.engine.ingest === undefined) await writeRows(store, store.engine, tables);
        else await store.engine.ingest(tables);
      });
      return undefined;
    } catch (error) {
      const isFlaw = error instanceof EngineError && ['KV:Engine:Corruption', 'KV:Engine:Invalid'].includes(error.code);
      if (!isFlaw || store.stopped) throw error;
      return error.message;
    }
  }

  tick(): void {
    const { engine } = this.#store;
    const imports = this.#imports;
    while (this.#done[0] !== undefined && this.#done[0].sequence <= engine.persistedSequence) {
      imports?.release(this.#done.shift()?.metas ?? []);
      this.#ticks = 0;
    }
    if (this.#done.length === 0 || ++this.#ticks < RELEASE_TICKS) return;
    this.#ticks = 0;
    const flushed = this.#done;
    this.#done = [];
    this.#store.flushEngine(() => imports?.release(flushed.flatMap(({ metas }) => metas)), { inBackground: true });
  }
}

/** The fallback for engines without SST ingestion. It uses one batch, so that readers see all of the data or none. */
async function writeRows(
  { env, beforeWrite }: IngestingStore,
  engine: KvEngine,
  tables: readonly ExternalSst[],
): Promise<void> {
  const all = new WriteBatch(64 * 1024);
  for (const table of tables) {
    await readExternalTable(env.disk, table, 1024 * 1024, async (rows) => {
      all.append(rows);
    });
  }
  beforeWrite();
  engine.write(all);
}
