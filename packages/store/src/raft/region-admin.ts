/**
 * Changes of regions that were asked for: by PD over the heartbeat stream, by clients with SplitRegion, by the split check. Each
 * becomes one admin command at the region's leader. If the region has changed by then, its epoch does not fit and the command is
 * refused; PD and clients ask again.
 */
import { compareBytes, describeError, type Logger, must } from '@tessera/base';
import type { PdClient } from '@tessera/pd-client';
import { Context, type ContextInit } from '@tessera/proto/kvrpcpb';
import type { Region } from '@tessera/proto/metapb';
import * as pdpb from '@tessera/proto/pdpb';
import { AdminCmdType, AdminRequest, type AdminRequestInit } from '@tessera/proto/raft_cmdpb';
import { batchSplit, fittingSplitKeys, type RaftStore, type RegionKv, withoutParting } from '@tessera/raftstore';
import type { RegionError } from '@tessera/storage';

export interface RegionAdminOptions {
  readonly store: RaftStore;
  readonly kv: RegionKv;
  readonly pd: PdClient;
  readonly log: Logger;
}

/** The regions a split left, in key order; or why there are none. */
export type SplitOutcome = { readonly regions: readonly Region[] } | { readonly error: RegionError };

/** Splits under way at once: each waits for ids of PD. */
const SPLITS_MAX = 64;
/** A flush of so much is over in a fraction of a second. */
const UNFLUSHED_BYTES_MAX = 8 * 1024 * 1024;
/** Before a split; where writes are as fast as flushes, more would not help. */
const FLUSHES_MAX = 4;

export class RegionAdmin {
  readonly #options: RegionAdminOptions;
  readonly #splitting = new Set<number>();

  constructor(options: RegionAdminOptions) {
    this.#options = options;
  }

  /** PD's wish for a region. Its bytes are views of a received chunk. */
  instruct(wish: pdpb.RegionHeartbeatResponse): void {
    const { regionId } = wish;
    const context = this.#contextOf(wish);
    if (context === undefined) return;
    if (wish.changePeerV2 !== undefined) {
      const changes = wish.changePeerV2.changes.map(({ changeType, peer }) => ({ changeType, peer }));
      this.#order(context, { cmdType: AdminCmdType.ChangePeerV2, changePeerV2: { changes } });
    } else if (wish.changePeer !== undefined) {
      const { changeType, peer } = wish.changePeer;
      this.#order(context, { cmdType: AdminCmdType.ChangePeerV2, changePeerV2: { changes: [{ changeType, peer }] } });
    } else if (wish.transferLeader !== undefined) {
      const { peer, peers } = wish.transferLeader;
      this.#order(context, { cmdType: AdminCmdType.TransferLeader, transferLeader: { peer, peers } });
    } else if (wish.merge !== undefined) {
      // How far the log must be kept is the leader's to say.
      this.#order(context, { cmdType: AdminCmdType.PrepareMerge, prepareMerge: { target: wish.merge.target } });
    } else if (wish.splitRegion !== undefined) {
      const { policy, keys } = wish.splitRegion;
      const given = policy === pdpb.CheckPolicy.USEKEY ? keys.map((key) => key.slice()) : undefined;
      void this.#splitForPd(context, given);
    } else {
      this.#options.log.warn?.('PD wants of a region what this store cannot do', { region: regionId });
    }
  }

  #contextOf({ regionId, regionEpoch, targetPeer }: pdpb.RegionHeartbeatResponse): Context | undefined {
    const peer = this.#options.store.peers.get(regionId);
    // Another leader has been elected meanwhile: PD will hear of it and ask there.
    if (peer === undefined || !peer.isLeader || (targetPeer !== undefined && targetPeer.id !== peer.peerId)) return;
    return contextOf({ regionId, regionEpoch, peer: { id: peer.peerId, storeId: this.#options.store.storeId } });
  }

  #order(context: Context, init: AdminRequestInit): void {
    const { kv, log } = this.#options;
    const request = AdminRequest.decode(AdminRequest.encode(init));
    const command = Object.entries(AdminCmdType).find(([, value]) => value === request.cmdType)?.[0];
    log.info?.('a region is to change', { region: context.regionId, command });
    kv.admin(context, request, {
      written: (error) => {
        if (error !== undefined) {
          log.info?.('a change of a region was refused', { region: context.regionId, error: error.message });
        }
      },
    });
  }

  /** Without keys: in the middle. */
  async #splitForPd(context: Context, keys: readonly Uint8Array[] | undefined): Promise<void> {
    const { store, log } = this.#options;
    const peer = store.peers.get(context.regionId);
    if (peer === undefined) return;
    try {
      const middle = keys === undefined ? await store.splits.halve(peer) : undefined;
      const wanted = keys ?? (middle === undefined ? [] : [middle]);
      await this.#splitQuietly(context, wanted);
    } catch (error) {
      log.warn?.('no place to split a region at', { region: context.regionId, error: describeError(error) });
    }
  }

  async #splitQuietly(context: Context, keys: readonly Uint8Array[], reason?: pdpb.SplitReason): Promise<void> {
    const outcome = await this.split(context, keys, reason);
    if ('error' in outcome) {
      this.#options.log.info?.('no split', { region: context.regionId, error: outcome.error.message });
    }
  }

  /** The split check found a region too large. */
  splitWanted(region: Region, keys: readonly Uint8Array[]): void {
    const { store } = this.#options;
    const peer = store.peers.get(region.id);
    if (peer === undefined) return;
    const { id: regionId, regionEpoch } = region;
    void this.#splitQuietly(
      contextOf({ regionId, regionEpoch, peer: { id: peer.peerId, storeId: store.storeId } }),
      keys,
      pdpb.SplitReason.SIZE,
    );
  }

  /**
   * Splits the region of `context` at `keys` (any order, owned; those outside or at its start are left out). Never rejects.
   */
  async split(
    context: Context,
    keys: readonly Uint8Array[],
    reason: pdpb.SplitReason = pdpb.SplitReason.ADMIN,
  ): Promise<SplitOutcome> {
    const { regionId } = context;
    const refusal = this.#options.kv.refusal(context);
    if (refusal !== undefined) return { error: refusal };
    const peer = must(this.#options.store.peers.get(regionId), 'a context that passed has its peer');
    const flaw = keys.length === 0 ? 'no split key is specified.' : 'split key should not be empty';
    if (keys.every((key) => key.length === 0))
      return { error: { message: `[region ${regionId}] ${peer.peerId} ${flaw}` } };
    const { region } = peer;
    const splitKeys = fittingSplitKeys(region, withoutParting(region, fittingSplitKeys(region, keys)));
    if (splitKeys.length === 0) return { error: { message: `no key to split region ${regionId} at` } };
    if (this.#splitting.has(regionId) || this.#splitting.size >= SPLITS_MAX) {
      return { error: { message: `region ${regionId} is being split`, serverIsBusy: { reason: 'split' } } };
    }
    this.#splitting.add(regionId);
    try {
      return await this.#split(context, region, splitKeys, reason);
    } catch (error) {
      // PD refuses while the region is being merged, or cannot be reached. With a text alone clients would ask again at once, and all replicas.
      const reason = `split of region ${regionId}: ${describeError(error)}`;
      return { error: { message: reason, serverIsBusy: { reason } } };
    } finally {
      this.#splitting.delete(regionId);
    }
  }

  async #split(
    context: Context,
    region: Region,
    keys: readonly Uint8Array[],
    reason: pdpb.SplitReason,
  ): Promise<SplitOutcome> {
    const { kv, pd, store, log } = this.#options;
    const ids = await pd.askBatchSplit(region, keys.length, reason);
    if (ids.length !== keys.length)
      return { error: { message: `PD gave ${ids.length} ids for ${keys.length} splits` } };
    const command = batchSplit(keys, ids, true);
    // The new regions take no write until the split is on disk, and all that was written before it. Each flush leaves what was written meanwhile.
    for (let i = 0; i < FLUSHES_MAX && store.engine.signals().memtableBytes > UNFLUSHED_BYTES_MAX; i++) {
      await store.engine.flush();
    }
    const error = await new Promise<RegionError | undefined>((resolve) => {
      kv.admin(context, command, { written: resolve });
    });
    if (error !== undefined) return { error };
    const regions = [...ids.map(({ newRegionId }) => newRegionId), region.id]
      .map((id) => store.peers.get(id)?.region)
      .filter((found) => found !== undefined)
      .sort((a, b) => compareBytes(a.startKey, b.startKey));
    log.info?.('region split', { region: region.id, into: regions.map(({ id }) => id).join(', ') });
    void pd.reportBatchSplit(regions).catch(() => {});
    return { regions };
  }
}

export function contextOf(init: ContextInit): Context {
  return Context.decode(Context.encode(init));
}
