/**
 * Serves Debug.CheckRegionConsistency, which compares the replicas of one region on demand.
 *
 *   1. The leader reads the GC safe point from PD and proposes ComputeHash with that safe point as its context.
 *   2. Each replica takes an engine snapshot at that entry, and computes checksums of the data that no compaction
 *      filter can have removed (`replica-checksum.ts` in storage).
 *   3. The leader fetches every replica's checksums (Repair.GetChecksums), compares them and responds.
 *
 * Unlike TiKV's check and the periodic one, this check never proposes VerifyHash, so it cannot stop a store.
 */
import { BoundedMap, describeError, equalBytes, isError, type Logger, must, utf8 } from '@tessera/base';
import { highestSafePoint, type RawApi } from '@tessera/codec';
import { CF_NAMES } from '@tessera/engine';
import { sleep } from '@tessera/env';
import { type GrpcClient, GrpcError, Status } from '@tessera/grpc';
import { gcSafePoints, type PdClient } from '@tessera/pd-client';
import { type GetChecksumsRequestInit, type GetChecksumsResponseInit, Repair } from '@tessera/proto/tesserapb';
import type { RaftStoreApi, Replica } from '@tessera/raftstore';
import { checksumFamily, DATA_FAMILIES, type FamilyChecksum, type GarbageHorizon } from '@tessera/storage';

type Checksums = NonNullable<GetChecksumsResponseInit['families']>;

/** The context is MAGIC | safe point (u64) | expiry horizon (u64), big-endian. */
const MAGIC = utf8('tessera1');
const CONTEXT_BYTES = MAGIC.length + 16;
/** Values that expire this soon are not compared. It covers the duration of a check and the clock skew of stores. */
const EXPIRY_MARGIN_SECONDS = 15 * 60;
const PD_TIMEOUT_MS = 5000;
/** The time for a replica to apply the entry, and the total time for it to return its checksums. */
const APPLY_TIMEOUT_MS = 30_000;
const CHECKSUM_TIMEOUT_MS = 10 * 60_000;
const POLL_MS = 50;
/** Each check reads a whole region. */
const RUNNING_MAX = 4;
const RESULTS_MAX = 64;

export interface RegionConsistencyParts {
  readonly store: RaftStoreApi;
  readonly api: RawApi;
  readonly log: Logger;
  readonly pd: PdClient;
  readonly clientOf: (storeId: number) => Promise<GrpcClient>;
}

const notChecked = (status: Status, regionId: number, why: string): GrpcError =>
  new GrpcError(status, `region ${regionId} was not checked: ${why}`);

export class RegionConsistency {
  readonly #parts: RegionConsistencyParts;
  /** The most recent local results, by `REGION/INDEX`. The promises never reject. */
  readonly #results = new BoundedMap<string, Promise<Checksums | Error>>(RESULTS_MAX);
  #checking = 0;
  #computing = 0;

  constructor(parts: RegionConsistencyParts) {
    this.#parts = parts;
    parts.store.consistency.onRequested.install((peer, index, context) => this.#onEntry(peer, index, context));
  }

  /** Resolves if all replicas agree. Rejects with DATA_LOSS if they differ, and with another status if it is unknown. */
  async check(regionId: number): Promise<void> {
    if (this.#checking >= RUNNING_MAX) {
      throw notChecked(Status.RESOURCE_EXHAUSTED, regionId, `${RUNNING_MAX} checks are running; retry later`);
    }
    this.#checking++;
    try {
      await this.#check(regionId);
    } finally {
      this.#checking--;
    }
  }

  async #check(regionId: number): Promise<void> {
    const { store, log } = this.#parts;
    this.#leader(regionId);
    const safePoint = await this.#safePoint(regionId);
    const peer = this.#leader(regionId);
    const storeIds = peer.region.peers.map(({ storeId }) => storeId);
    const context = Buffer.concat([MAGIC], CONTEXT_BYTES);
    context.writeBigUInt64BE(safePoint, MAGIC.length);
    context.writeBigUInt64BE(BigInt(this.#nowSeconds() + EXPIRY_MARGIN_SECONDS), MAGIC.length + 8);
    const index = store.commands.requestConsistencyCheck(regionId, context);
    if (index === undefined) throw notChecked(Status.UNAVAILABLE, regionId, 'its leader is busy; retry later');
    const results = await Promise.all(storeIds.map((storeId) => this.#fetch(storeId, { regionId, index })));
    const differences = DATA_FAMILIES.flatMap((cf, i) => {
      const sums = results.map(
        (families) => `${families[i]?.entries ?? 0} entries with checksum ${families[i]?.crc ?? 0}`,
      );
      if (sums.every((sum) => sum === sums[0])) return [];
      return [`in the ${CF_NAMES[cf]} CF, ${sums.map((sum, at) => `store ${storeIds[at]} has ${sum}`).join(', ')}`];
    }).join('; ');
    if (differences === '') {
      log.info?.('consistency check passed', { region: regionId, index, replicas: storeIds.length });
      return;
    }
    if ((await this.#safePoint(regionId)) !== safePoint) {
      throw notChecked(Status.ABORTED, regionId, 'the GC safe point advanced during the check; retry');
    }
    log.error?.('consistency check found that replicas differ', { region: regionId, index, differences });
    throw new GrpcError(
      Status.DATA_LOSS,
      `the replicas of region ${regionId} differ at index ${index}: ${differences}. Unless an UnsafeDestroyRange request has reached only some of these stores, remove the deviating peer so that PD replaces it`,
    );
  }

  /** Returns the local peer if it may propose the check now. */
  #leader(regionId: number): Replica {
    const { replicas, remoteStores, storeId: ownId } = this.#parts.store;
    const peer = replicas.get(regionId);
    if (peer?.initialized !== true) throw new GrpcError(Status.NOT_FOUND, `not found region ${regionId}`);
    if (!peer.isLeader) {
      const { leader } = peer;
      const advice = leader === undefined ? 'retry when it has one' : `send the request to store ${leader.storeId}`;
      throw notChecked(Status.FAILED_PRECONDITION, regionId, `store ${ownId} is not its leader; ${advice}`);
    }
    // A pending membership change may add a TiKV peer, which would exit on this entry.
    if (peer.merging || peer.changingMembers) {
      throw notChecked(Status.UNAVAILABLE, regionId, 'a merge or a membership change is in progress; retry later');
    }
    for (const { storeId } of peer.region.peers) {
      if (storeId === ownId) continue;
      if (remoteStores.kindOf(storeId) !== 'current') throw unsupported(regionId, storeId);
      if (!remoteStores.isOurs(storeId)) {
        throw notChecked(
          Status.UNAVAILABLE,
          regionId,
          `store ${storeId} has not connected to this store; retry when it is up`,
        );
      }
    }
    return peer;
  }

  async #safePoint(regionId: number): Promise<bigint> {
    try {
      const { pd, api } = this.#parts;
      return highestSafePoint(await gcSafePoints(pd, api === 'V2', { timeoutMs: PD_TIMEOUT_MS }));
    } catch (error) {
      throw notChecked(Status.UNAVAILABLE, regionId, `PD did not return the GC safe point: ${describeError(error)}`);
    }
  }

  async #fetch(storeId: number, request: { regionId: number; index: number }): Promise<Checksums> {
    const { store, clientOf } = this.#parts;
    try {
      if (storeId === store.storeId) return await this.checksums(request);
      const client = await clientOf(storeId);
      return (await client.unary(Repair.GetChecksums, request, { timeoutMs: CHECKSUM_TIMEOUT_MS })).families;
    } catch (error) {
      if (error instanceof GrpcError && error.status === Status.UNIMPLEMENTED)
        throw unsupported(request.regionId, storeId);
      throw notChecked(
        Status.UNAVAILABLE,
        request.regionId,
        `store ${storeId} returned no checksums: ${describeError(error)}`,
      );
    }
  }

  /** Waits for the local replica to apply the entry and to compute its checksums. */
  async checksums({ regionId = 0, index = 0 }: GetChecksumsRequestInit): Promise<Checksums> {
    const { store } = this.#parts;
    const name = `${regionId}/${index}`;
    for (let waitedMs = 0; !this.#results.has(name); waitedMs += POLL_MS) {
      const peer = store.replicas.get(regionId);
      if (store.stopped || peer === undefined || peer.applied >= index || waitedMs >= APPLY_TIMEOUT_MS) {
        throw new GrpcError(
          Status.UNAVAILABLE,
          `the replica has not applied a check at index ${index}; retry when it is up to date`,
        );
      }
      await sleep(store.env.clock, POLL_MS);
    }
    const result = await must(this.#results.get(name), 'the loop has ended');
    if (isError(result)) throw new GrpcError(Status.UNAVAILABLE, result.message);
    return result;
  }

  #nowSeconds(): number {
    return Math.floor(this.#parts.store.env.clock.wallMs() / 1000);
  }

  #onEntry(peer: Replica, index: number, context: Uint8Array): void {
    // Any other context selects a hash method of TiKV.
    if (context.length !== CONTEXT_BYTES || !equalBytes(context.subarray(0, MAGIC.length), MAGIC)) return;
    const view = new DataView(context.buffer, context.byteOffset + MAGIC.length);
    const horizon = {
      api: this.#parts.api,
      safePoint: view.getBigUint64(0),
      expirySeconds: Number(view.getBigUint64(8)),
    };
    const result = this.#compute(peer, horizon).catch((error: unknown) => new Error(describeError(error)));
    this.#results.set(`${peer.region.id}/${index}`, result);
  }

  /** Takes the engine snapshot before it first yields. */
  async #compute(peer: Replica, horizon: GarbageHorizon): Promise<Checksums> {
    const { store } = this.#parts;
    if (this.#computing >= RUNNING_MAX) throw new Error(`${RUNNING_MAX} checks are running; retry later`);
    using snapshot = store.engine.snapshot();
    const checkUsable = (): void => this.#checkUsable(peer, horizon);
    const scan = { engine: store.engine, tasks: store.env.tasks, snapshot, region: peer.region, horizon, checkUsable };
    const families: FamilyChecksum[] = [];
    this.#computing++;
    try {
      checkUsable();
      for (const cf of DATA_FAMILIES) families.push(await checksumFamily(scan, cf));
      checkUsable();
      return families;
    } finally {
      this.#computing--;
    }
  }

  /** Throws if data may be missing from the snapshot for a reason other than an inconsistency. */
  #checkUsable(peer: Replica, { api, expirySeconds }: GarbageHorizon): void {
    if (this.#parts.store.stopped || peer.destroyed || peer.installing) {
      throw new Error('the replica is being stopped, removed or replaced; retry later');
    }
    if (peer.quarantined) throw new Error('the replica overlaps a corrupt file; retry after its repair');
    if (api !== 'V1' && this.#nowSeconds() > expirySeconds) {
      throw new Error("its clock is far ahead of the leader's, so more values have expired; synchronize the clocks");
    }
  }
}

function unsupported(regionId: number, storeId: number): GrpcError {
  const why = `store ${storeId} runs TiKV; move the replica`;
  return notChecked(Status.FAILED_PRECONDITION, regionId, why);
}
