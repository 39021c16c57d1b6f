/**
 * Delivers SST files to every replica of a region and has its leader ingest them. A restore and a bulk load share this
 * procedure, and differ only in where the files come from.
 */

import { endsNoLater, ignoreFault, type KeyRange } from '@tessera/base';
import { randomBytes, requestSourceOf, timeoutOf } from '@tessera/client/extension';

import type { GrpcClient } from '@tessera/grpc';
import { FENCED_TEXT } from '@tessera/pd-client/copy-records';
import { ImportSST, type SSTMetaInit, SwitchMode } from '@tessera/proto/import_sstpb';
import type { Region } from '@tessera/proto/metapb';
import { Tikv } from '@tessera/proto/tikvpb';
import { BackupError } from '../common/backup-error.ts';
import { type BulkCluster, type LedRegion, Retry, regionContextOf } from '../common/bulk-cluster.ts';

const UUID_BYTES = 16;
/** Import mode is renewed at this interval, because it expires after ten minutes. */
const MODE_MS = 180_000;
const SPLIT_TIMEOUT_MS = 30_000;
const MODE_TIMEOUT_MS = 10_000;
/** A large ingestion on a busy store takes seconds, and a region without a quorum never responds. */
const INGEST_TIMEOUT_MS = 180_000;

const NOT_INGESTED = 'failed to ingest SST files';
const FILE_EXISTS = /exists, cannot create|FileExists/;

/** The files that were prepared for one epoch of a region, and the stores that have received them. */
interface Delivery<T> {
  readonly region: Region;
  readonly prepared: T;
  readonly received: Map<number, readonly SSTMetaInit[]>;
}

export interface TableSource<T> {
  /** Prepares the files that every replica of the region needs. `uuid` names them. */
  prepare(region: Region, uuid: Uint8Array): Promise<T>;
  /** Delivers the files to one store. Returns those that can be ingested, or none if no key belongs to the region. */
  bring(store: GrpcClient, prepared: T): Promise<readonly SSTMetaInit[]>;
}

export class SstLoader {
  readonly #cluster: BulkCluster;
  readonly #isRaw: boolean;

  constructor(cluster: BulkCluster, isRaw: boolean) {
    this.#cluster = cluster;
    this.#isRaw = isRaw;
  }

  /** Splits regions at `keys` in advance, so that they need not be split during the load. */
  async split(keys: readonly Uint8Array[]): Promise<void> {
    for (const key of keys) {
      const border = this.#cluster.border(key, this.#isRaw);
      await this.#cluster.retrying('failed to split a region', async () => {
        const found = await this.#cluster.ledRegionAt(border);
        if (Buffer.compare(found.region.startKey, border) === 0) return;
        const request = { context: regionContextOf(found), splitKeys: [key], isRawKv: this.#isRaw };
        const answer = await this.#call(found.leader.storeId, (store) =>
          store.unary(Tikv.SplitRegion, request, { timeoutMs: timeoutOf(this.#cluster.client, SPLIT_TIMEOUT_MS) }),
        );
        if (answer.regionError !== undefined) throw new Retry(answer.regionError.message);
      });
    }
  }

  #call<R>(storeId: number, call: (store: GrpcClient) => Promise<R>): Promise<R> {
    return this.#cluster.call(storeId, (store) =>
      call(store).catch((error: unknown) => {
        const isFull = !(error instanceof BackupError) && String(error).includes('DiskSpaceNotEnough');
        throw isFull ? diskFull([storeId], 'DiskSpaceNotEnough') : error;
      }),
    );
  }

  /** Loads every region of the range in turn, and retries when a region changes. */
  async load<T>(range: KeyRange, source: TableSource<T>, signal?: AbortSignal): Promise<void> {
    const end = this.#cluster.border(range.endKey, this.#isRaw);
    let at: Uint8Array | undefined = this.#cluster.border(range.startKey, this.#isRaw);
    while (at !== undefined) {
      const region: Region = await this.#loadRegion(at, source, signal);
      const isLast = endsNoLater(end, region.endKey);
      at = isLast ? undefined : region.endKey;
    }
  }

  /** Loads the region that contains `border`, and returns it. */
  async #loadRegion<T>(border: Uint8Array, source: TableSource<T>, signal?: AbortSignal): Promise<Region> {
    // While a replica is down, retries keep what the other replicas have received instead of sending it again.
    let delivery: Delivery<T> | undefined;
    const attempt = async (): Promise<Region> => {
      const found = await this.#cluster.ledRegionAt(border);
      const { region, leader } = found;
      if (delivery === undefined || !isSameRegion(delivery.region, region)) {
        delivery = undefined;
        const uuid = randomBytes(this.#cluster.client, UUID_BYTES);
        delivery = { region, prepared: await source.prepare(region, uuid), received: new Map() };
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
      if (errors.length === 0 || errors.some((error) => FILE_EXISTS.test(String(error)))) delivery = undefined;
      if (errors.length > 0) throw errors.find((error) => !(error instanceof Retry)) ?? errors[0];
      const metas = received.get(leader.storeId) ?? [];
      if (metas.length > 0) await this.#ingest(border, found, metas, signal);
      return region;
    };
    return await this.#cluster.retrying(NOT_INGESTED, attempt, signal);
  }

  /** Every replica has the files, so a change of leader only repeats the request. A new epoch needs new files. */
  async #ingest(
    border: Uint8Array,
    first: LedRegion,
    metas: readonly SSTMetaInit[],
    signal: AbortSignal | undefined,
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
            { context: { ...regionContextOf(found), requestSource }, ssts: metas },
            { timeoutMs: timeoutOf(this.#cluster.client, INGEST_TIMEOUT_MS), signal },
          ),
        );
        if (error?.diskFull !== undefined) throw diskFull(error.diskFull.storeId, error.message);
        if (error?.notLeader !== undefined || error?.serverIsBusy !== undefined) throw new Retry(error.message);
        return error?.message;
      },
      signal,
    );
    if (refusal === undefined) return;
    if (/log backup|api version/.test(refusal) || refusal.includes(FENCED_TEXT))
      throw new BackupError('Backup:Refused', refusal);
    throw new Retry(refusal);
  }

  /** Runs `work` with the stores in import mode, in which pending compactions do not throttle writes. */
  async importing<T>(work: () => Promise<T>): Promise<T> {
    const { clock, client } = this.#cluster;
    const switchTo = async (mode: number): Promise<void> => {
      for (const { id } of await client.pd.getAllStores({ excludeTombstoneStores: true })) {
        await this.#call(id, (store) =>
          store.unary(ImportSST.SwitchMode, { mode }, { timeoutMs: MODE_TIMEOUT_MS }),
        ).catch(ignoreFault);
      }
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
