/**
 * Keeps the regions of a running cluster unchanged while the volumes of its stores are snapshotted. Like BR, it keeps
 * one `backup.Backup/PrepareSnapshotBackup` stream open to each store:
 *
 *   take and renew a lease on every store -> wait until every leader has applied its log -> take the common timestamp
 */
import { ALL_KEYS, compareBytes, EMPTY_BYTES, equalBytes } from '@tessera/base';
import type { Client } from '@tessera/client';
import { type Clock, sleep } from '@tessera/env';
import type { ClientStream, GrpcClient } from '@tessera/grpc';
import * as pb from '@tessera/proto/backup';
import type { Region } from '@tessera/proto/metapb';
import { BackupError } from '../common/backup-error.ts';
import { BulkCluster, Retry } from '../common/bulk-cluster.ts';

const { UpdateLease, WaitApply, Finish } = pb.PrepareSnapshotBackupRequestType;
const { UpdateLeaseResult } = pb.PrepareSnapshotBackupEventType;
/** The lease survives the loss of three renewals. */
const LEASE_SECONDS = 60;
const RENEWAL_MS = 15_000;
const END_MS = 3000;
const REGIONS_PER_STORE = 256;

export interface HeldRegions {
  readonly regions: number;
  /** Every snapshot taken from now on contains all transactions that were committed up to this timestamp. */
  readonly ts: bigint;
  /** Rejects when a store loses its lease. The snapshots may then be inconsistent. */
  readonly lost: Promise<never>;
  release(): Promise<void>;
}

export async function holdRegions(client: Client, waitLimitMs?: number): Promise<HeldRegions> {
  const cluster = new BulkCluster(client, waitLimitMs);
  const lost = Promise.withResolvers<never>();
  lost.promise.catch(() => {});
  const holds = new Map<number, StoreHold>();
  const release = async (): Promise<void> => {
    await Promise.all([...holds.values()].map((hold) => hold.release()));
    cluster.close();
  };
  try {
    for (const { id } of await client.pd.getAllStores({ excludeTombstoneStores: true })) {
      const hold = new StoreHold(id, cluster.clock, (error) => lost.reject(error));
      holds.set(id, hold);
      await Promise.race([hold.begin(await cluster.store(id)), lost.promise]);
    }
    // Regions are listed only now, because they could still change before all leases were taken.
    const applied = cluster.retrying('not all regions are held', () => applyAll(cluster, holds));
    const regions = await Promise.race([applied, lost.promise]);
    return { regions, ts: await client.pd.getTimestamp(), lost: lost.promise, release };
  } catch (error) {
    await release();
    throw error;
  }
}

/**
 * Resolves with the number of regions when all have applied their logs. Right after a split PD may not know one yet.
 */
async function applyAll(cluster: BulkCluster, holds: ReadonlyMap<number, StoreHold>): Promise<number> {
  const applied = new Map<number, Region>();
  const options = { what: 'a region has not applied its log', form: 'boundary', perStore: REGIONS_PER_STORE } as const;
  // A region that PD still listed as two is visited twice, and a stream has one request for each region.
  const applying = new Set<number>();
  await cluster.visit([ALL_KEYS], options, async ([{ region, leader }]) => {
    const hold = holds.get(leader.storeId);
    if (hold === undefined) throw new Retry('PD reports no leader for the region');
    if (applying.has(region.id)) throw new Retry('the region has another request in flight');
    applying.add(region.id);
    await hold.apply(region).finally(() => applying.delete(region.id));
    applied.set(region.id, region);
    return [];
  });
  const regions = [...applied.values()].sort((a, b) => compareBytes(a.startKey, b.startKey));
  const isJoined = regions.every(({ startKey }, i) => equalBytes(startKey, regions[i - 1]?.endKey ?? EMPTY_BYTES));
  if (!isJoined || regions.at(-1)?.endKey.length !== 0) throw new Retry('PD knows no region for some keys');
  return regions.length;
}

/** The stream to one store. */
class StoreHold {
  readonly #storeId: number;
  readonly #clock: Clock;
  readonly #lost: (error: Error) => void;
  readonly #waiting = new Map<number, PromiseWithResolvers<void>>();
  readonly #leased = Promise.withResolvers<void>();
  readonly #ended = Promise.withResolvers<void>();
  #stream: ClientStream<pb.PrepareSnapshotBackupRequestInit> | undefined;
  #isOver = false;
  #isLeased = false;

  constructor(storeId: number, clock: Clock, lost: (error: Error) => void) {
    this.#storeId = storeId;
    this.#clock = clock;
    this.#lost = lost;
  }

  async begin(store: GrpcClient): Promise<void> {
    this.#stream = store.stream(pb.Backup.PrepareSnapshotBackup, {
      message: (answer) => this.#receive(answer),
      end: (error) => this.#end(error?.message ?? 'it closed the stream'),
    });
    void this.#renew();
    await this.#leased.promise;
  }

  async #renew(): Promise<void> {
    while (!this.#isOver) {
      this.#stream?.send({ ty: UpdateLease, leaseInSeconds: LEASE_SECONDS });
      await Promise.race([sleep(this.#clock, RENEWAL_MS), this.#ended.promise]);
    }
  }

  #receive({ ty, region, error, lastLeaseIsValid }: pb.PrepareSnapshotBackupResponse): void {
    if (ty === UpdateLeaseResult) {
      if (this.#isLeased && !lastLeaseIsValid && !this.#isOver) this.#end('its lease had expired');
      this.#isLeased = true;
      this.#leased.resolve();
      return;
    }
    const waiting = this.#waiting.get(region?.id ?? 0);
    this.#waiting.delete(region?.id ?? 0);
    if (error === undefined) waiting?.resolve();
    else waiting?.reject(new Retry(error.message));
  }

  #end(why: string): void {
    this.#ended.resolve();
    if (this.#isOver) return;
    this.#isOver = true;
    const text = `store ${this.#storeId} does not hold its regions: ${why}. The snapshots may be inconsistent: take them again`;
    this.#lost(new BackupError('Backup:Failed', text));
  }

  apply(region: Region): Promise<void> {
    const waiting = Promise.withResolvers<void>();
    this.#waiting.set(region.id, waiting);
    this.#stream?.send({ ty: WaitApply, regions: [region] });
    return waiting.promise;
  }

  /** Never rejects. */
  async release(): Promise<void> {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#stream?.send({ ty: Finish });
    await Promise.race([this.#ended.promise, sleep(this.#clock, END_MS)]);
    this.#stream?.cancel();
  }
}
