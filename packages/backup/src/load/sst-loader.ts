/**
 * Delivers SST files to every replica of a region and has its leader ingest them. A restore and a bulk load share this
 * procedure, and differ only in where the files come from.
 */

import { equalBytes, ignoreFault, type KeyRange, overlapOf, runConcurrently, successor, without } from '@tessera/base';
import { randomBytes, requestSourceOf, timeoutOf } from '@tessera/client/extension';
import { isIngestionForbidden, NO_DISK_SPACE, UPLOAD_EXISTS } from '@tessera/codec/error-texts';
import { sleep } from '@tessera/env';
import type { GrpcClient } from '@tessera/grpc';
import { ImportSST, type SSTMetaInit, SwitchMode } from '@tessera/proto/import_sstpb';
import type { Region } from '@tessera/proto/metapb';
import { OperatorStatus, PD } from '@tessera/proto/pdpb';
import { Tikv } from '@tessera/proto/tikvpb';
import { BackupError } from '../common/backup-error.ts';
import {
  type BulkCluster,
  type ChangeOptions,
  type LedRegion,
  Retry,
  regionContextOf,
  type VisitOptions,
} from '../common/bulk-cluster.ts';

const UUID_BYTES = 16;
/** Import mode is renewed at this interval, because it expires after ten minutes. */
const MODE_MS = 180_000;
const SPLIT_TIMEOUT_MS = 30_000;
const MODE_TIMEOUT_MS = 10_000;
/** A large ingestion on a busy store takes seconds, and a region without a quorum never responds. */
const INGEST_TIMEOUT_MS = 180_000;
const REGIONS_PER_STORE = 16; // DRAWN: 1
/** The number of regions that one request creates or scatters. */
const BATCH_REGIONS = 128;
/** Empty regions move within seconds. A region that still moves after this time may receive its files twice. */
const SCATTER_WAIT_MS = 30_000;
const SCATTER_POLL_MS = 200;

const NOT_INGESTED = 'failed to ingest SST files';

/** The files that were prepared for one epoch of a region, and the stores that have received them. */
interface Delivery<T> {
  readonly region: Region;
  readonly prepared: T;
  readonly received: Map<number, readonly SSTMetaInit[]>;
}

export interface TableSource<T> {
  /** Prepares the files that every replica of the region needs, whose range is narrowed to the keys to load. `uuid` names them. */
  prepare(region: Region, uuid: Uint8Array): Promise<T>;
  /** Delivers the files to one store. Returns those that can be ingested, or none if no key belongs to the region. */
  bring(store: GrpcClient, prepared: T): Promise<readonly SSTMetaInit[]>;
  /** Called when the prepared files are no longer needed, unless the load fails. */
  release?(prepared: T): void;
}

export class SstLoader {
  readonly #cluster: BulkCluster;
  readonly #isRaw: boolean;

  constructor(cluster: BulkCluster, isRaw: boolean) {
    this.#cluster = cluster;
    this.#isRaw = isRaw;
  }

  /** Splits regions at `keys` in advance, so that they need not be split during the load. */
  async split(keys: readonly Uint8Array[], signal?: AbortSignal): Promise<void> {
    const cluster = this.#cluster;
    await cluster.visit(keys.map(rangeOfKey), this.#visiting('failed to split a region', signal), async ([found]) => {
      const inner = found.ranges.filter(
        ({ startKey }) => !equalBytes(cluster.border(startKey, this.#isRaw), found.region.startKey),
      );
      if (inner.length === 0) return [];
      const splitKeys = inner.slice(0, BATCH_REGIONS).map(({ startKey }) => startKey);
      const request = { context: regionContextOf(found), splitKeys, isRawKv: this.#isRaw };
      const { regionError } = await this.#call(found.leader.storeId, (store) =>
        store.unary(Tikv.SplitRegion, request, { timeoutMs: timeoutOf(cluster.client, SPLIT_TIMEOUT_MS) }),
      );
      if (regionError !== undefined) throw new Retry(regionError.message);
      return inner.slice(BATCH_REGIONS);
    });
  }

  /** Has PD spread the empty regions that start at `keys` over the stores. This is best effort, because PD balances them later. */
  async scatter(keys: readonly Uint8Array[], signal?: AbortSignal): Promise<void> {
    const cluster = this.#cluster;
    const { clock, client } = cluster;
    const untilMs = clock.monotonicMs() + SCATTER_WAIT_MS;
    const mayWait = (): boolean => clock.monotonicMs() < untilMs;
    const scattered: number[] = [];
    const options = { ...this.#visiting('failed to scatter a region', signal), batchSize: BATCH_REGIONS };
    await cluster.visit(keys.map(rangeOfKey), options, async (parts) => {
      const isSplit = parts.every(({ region, ranges }) =>
        ranges.every(({ startKey }) => equalBytes(cluster.border(startKey, this.#isRaw), region.startKey)),
      );
      if (!isSplit && mayWait()) throw new Retry('PD has not learned of a split yet');
      const regionsId = parts.map(({ region }) => region.id);
      await client.pd.call(PD.ScatterRegion, { regionsId, group: 'restore', skipStoreLimit: true }).catch(ignoreFault);
      scattered.push(...regionsId);
      return [];
    });
    await runConcurrently(scattered, BATCH_REGIONS, async (regionId) => {
      while (mayWait()) {
        const operator = await client.pd.call(PD.GetOperator, { regionId }).catch(ignoreFault);
        if (operator?.status !== OperatorStatus.RUNNING) return;
        await sleep(clock, SCATTER_POLL_MS, signal);
      }
    });
  }

  #visiting(what: string, signal: AbortSignal | undefined): VisitOptions {
    return { what, form: this.#isRaw ? 'raw' : 'txn', perStore: REGIONS_PER_STORE, signal };
  }

  #call<R>(storeId: number, call: (store: GrpcClient) => Promise<R>): Promise<R> {
    return this.#cluster.call(storeId, (store) =>
      call(store).catch((error: unknown) => {
        const isFull = !(error instanceof BackupError) && NO_DISK_SPACE.isIn(String(error));
        throw isFull ? diskFull([storeId], NO_DISK_SPACE.text) : error;
      }),
    );
  }

  /** Loads every region of the range, and retries when a region changes. */
  async load<T>(range: KeyRange, source: TableSource<T>, change: ChangeOptions = {}): Promise<void> {
    const [startKey, endKey] = [
      this.#cluster.border(range.startKey, this.#isRaw),
      this.#cluster.border(range.endKey, this.#isRaw),
    ];
    const options = { ...this.#visiting(NOT_INGESTED, change.signal), form: 'boundary' } as const;
    await this.#cluster.visit([{ startKey, endKey }], options, async ([found]) => {
      const [part] = found.ranges as [KeyRange];
      return without(found.ranges, [await this.#loadRegion(part, found, source, change)]);
    });
  }

  /** Loads the region that contains the start of `part`, which was `first` when it was looked up, and returns it. */
  async #loadRegion<T>(
    part: KeyRange,
    first: LedRegion,
    source: TableSource<T>,
    change: ChangeOptions,
  ): Promise<Region> {
    const border = part.startKey;
    // While a replica is down, retries keep what the other replicas have received instead of sending it again.
    let delivery: Delivery<T> | undefined;
    const discard = (): void => {
      if (delivery !== undefined) source.release?.(delivery.prepared);
      delivery = undefined;
    };
    let attempts = 0;
    const attempt = async (): Promise<Region> => {
      const found = attempts++ === 0 ? first : await this.#cluster.ledRegionAt(border);
      const { region, leader } = found;
      if (delivery === undefined || !isSameRegion(delivery.region, region)) {
        discard();
        const uuid = randomBytes(this.#cluster.client, UUID_BYTES);
        // After a merge, concurrent calls load the other parts of this region.
        const own = { ...region, ...overlapOf(region, part) };
        delivery = { region, prepared: await source.prepare(own, uuid), received: new Map() };
      }
      const { prepared, received } = delivery;
      // Every transfer must end before a retry, because preparing again reuses the memory of the files.
      const outcomes = await Promise.allSettled(
        region.peers
          .filter(({ storeId }) => !received.has(storeId))
          .map(async ({ storeId }) => {
            received.set(storeId, await this.#call(storeId, (store) => source.bring(store, prepared)));
          }),
      );
      const errors = outcomes.flatMap((outcome) => (outcome.status === 'rejected' ? [outcome.reason] : []));
      // A store that has received only some of the files rejects their names, so the next attempt needs new ones.
      if (errors.length === 0 || errors.some((error) => UPLOAD_EXISTS.isIn(String(error)))) discard();
      if (errors.length > 0) throw errors.find((error) => !(error instanceof Retry)) ?? errors[0];
      const metas = received.get(leader.storeId) ?? [];
      if (metas.length > 0) await this.#ingest(border, found, metas, change);
      return region;
    };
    return await this.#cluster.retrying(NOT_INGESTED, attempt, change.signal);
  }

  /** Every replica has the files, so a change of leader only repeats the request. A new epoch needs new files. */
  async #ingest(
    border: Uint8Array,
    first: LedRegion,
    metas: readonly SSTMetaInit[],
    { signal, fence }: ChangeOptions,
  ): Promise<void> {
    const requestSource = requestSourceOf(this.#cluster.client);
    let isFirst = true;
    const refusal = await this.#cluster.retrying(
      NOT_INGESTED,
      async () => {
        const found = isFirst ? first : await this.#cluster.ledRegionAt(border);
        isFirst = false;
        if (!isSameRegion(found.region, first.region)) return 'the region has changed';
        const { error } = await this.#call(found.leader.storeId, (store) =>
          store.unary(
            ImportSST.MultiIngest,
            { context: { ...regionContextOf(found, fence), requestSource }, ssts: metas },
            { timeoutMs: timeoutOf(this.#cluster.client, INGEST_TIMEOUT_MS), signal },
          ),
        );
        if (error?.diskFull !== undefined) throw diskFull(error.diskFull.storeId, error.message);
        if (error?.notLeader !== undefined || error?.serverIsBusy !== undefined) throw new Retry(error.message);
        return error?.message;
      },
      signal,
    );
    if (refusal === undefined) return fence?.noteChange();
    if (isIngestionForbidden(refusal)) throw new BackupError('Backup:Refused', refusal);
    throw new Retry(refusal);
  }

  /** Runs `work` with the stores in import mode, in which pending compactions do not throttle writes. */
  async importing<T>(work: () => Promise<T>): Promise<T> {
    const { clock, client } = this.#cluster;
    const switchTo = async (mode: number): Promise<void> => {
      const send = (store: GrpcClient) => store.unary(ImportSST.SwitchMode, { mode }, { timeoutMs: MODE_TIMEOUT_MS });
      const stores = await client.pd.getAllStores({ excludeTombstoneStores: true });
      await Promise.all(stores.map(({ id }) => this.#call(id, send).catch(ignoreFault)));
    };
    await switchTo(SwitchMode.Import);
    const again = () =>
      clock.setTimer(MODE_MS, () => {
        void switchTo(SwitchMode.Import).catch(ignoreFault);
        timer = again();
      });
    let timer = again();
    try {
      return await work();
    } finally {
      timer.cancel();
      await switchTo(SwitchMode.Normal).catch(ignoreFault);
    }
  }
}

function rangeOfKey(key: Uint8Array): KeyRange {
  return { startKey: key, endKey: successor(key) };
}

/** Retrying does not free any space, so this error is final. */
function diskFull(storeIds: readonly number[], reason: string): BackupError {
  const text = `store ${storeIds.join(', ')} is out of disk space (${reason}): free space or add a store, then try again`;
  return new BackupError('Backup:Failed', `${NOT_INGESTED}: ${text}`);
}

function isSameRegion(a: Region, b: Region): boolean {
  const [one, other] = [a.regionEpoch, b.regionEpoch];
  return a.id === b.id && one?.confVer === other?.confVer && one?.version === other?.version;
}

export function metaOf(region: Region, uuid: Uint8Array, changes: SSTMetaInit): SSTMetaInit {
  return { uuid, regionId: region.id, regionEpoch: region.regionEpoch, ...changes };
}
