/**
 * Executes region changes that are requested by PD on the heartbeat stream, by clients with SplitRegion, or by the
 * split check. Each becomes one admin command at the region's leader. If the region has changed in the meantime, the
 * command is rejected because of its stale epoch, and PD or the client retries.
 */
import { compareBytes, describeError, type Logger, must, reportUnexpected, TesseraError } from '@tessera/base';
import { type PdClient, PdError } from '@tessera/pd-client';
import { Context, type ContextInit } from '@tessera/proto/kvrpcpb';
import type { Region } from '@tessera/proto/metapb';
import * as pdpb from '@tessera/proto/pdpb';
import { AdminCmdType, AdminRequest, type AdminRequestInit } from '@tessera/proto/raft_cmdpb';
import { batchSplit, fittingSplitKeys, type RaftStoreApi, type RegionKv, withoutParting } from '@tessera/raftstore';
import { keyInRegion, keyNotInRegion, type RegionError } from '@tessera/storage';

export interface RegionAdminOptions {
  readonly store: RaftStoreApi;
  readonly kv: RegionKv;
  readonly pd: PdClient;
  readonly log: Logger;
}

/** The regions that result from a split, in key order, or the error. */
export type SplitOutcome = { readonly regions: readonly Region[] } | { readonly error: RegionError };

/** The maximum number of concurrent splits. Each one waits for ids from PD. */
const SPLITS_MAX = 64;
/**
 * The unflushed bytes that cause each of the flushes before a split. Above the first limit, a flush needs a helper thread,
 * which may have to start. A running thread flushes the others in a fraction of a second. More flushes would not help if
 * writes are as fast as flushes.
 */
const UNFLUSHED_LIMITS = [1, 8, 8, 8].map((mib) => mib * 1024 * 1024);

export class RegionAdmin {
  readonly #options: RegionAdminOptions;
  readonly #splitting = new Set<number>();

  constructor(options: RegionAdminOptions) {
    this.#options = options;
  }

  /** Executes an operator step from PD. Its byte fields are views of a received chunk. */
  instruct(step: pdpb.RegionHeartbeatResponse): void {
    const { regionId } = step;
    const context = this.#newRequestContext(step);
    if (context === undefined) return;
    if (step.changePeerV2 !== undefined) {
      const changes = step.changePeerV2.changes.map(({ changeType, peer }) => ({ changeType, peer }));
      this.#propose(context, { cmdType: AdminCmdType.ChangePeerV2, changePeerV2: { changes } });
    } else if (step.changePeer !== undefined) {
      const { changeType, peer } = step.changePeer;
      this.#propose(context, { cmdType: AdminCmdType.ChangePeerV2, changePeerV2: { changes: [{ changeType, peer }] } });
    } else if (step.transferLeader !== undefined) {
      const { peer, peers } = step.transferLeader;
      this.#propose(context, { cmdType: AdminCmdType.TransferLeader, transferLeader: { peer, peers } });
    } else if (step.merge !== undefined) {
      // The leader determines how much of the log must be retained.
      this.#propose(context, { cmdType: AdminCmdType.PrepareMerge, prepareMerge: { target: step.merge.target } });
    } else if (step.splitRegion !== undefined) {
      const { policy, keys } = step.splitRegion;
      const given = policy === pdpb.CheckPolicy.USEKEY ? keys.map((key) => key.slice()) : undefined;
      void this.#splitForPd(context, given);
    } else {
      this.#options.log.warn?.('ignored an unsupported operator from PD', { region: regionId });
    }
  }

  #newRequestContext({ regionId, regionEpoch, targetPeer }: pdpb.RegionHeartbeatResponse): Context | undefined {
    const peer = this.#options.store.replicas.get(regionId);
    // Another leader has been elected in the meantime. PD will learn of it and send the operator there.
    if (peer === undefined || !peer.isLeader || (targetPeer !== undefined && targetPeer.id !== peer.peerId)) return;
    return newRequestContext({
      regionId,
      regionEpoch,
      peer: { id: peer.peerId, storeId: this.#options.store.storeId },
    });
  }

  #propose(context: Context, init: AdminRequestInit): void {
    const { kv, log } = this.#options;
    const request = AdminRequest.decode(AdminRequest.encode(init));
    const command = Object.entries(AdminCmdType).find(([, value]) => value === request.cmdType)?.[0];
    log.info?.('proposing an admin command', { region: context.regionId, command });
    kv.admin(context, request, {
      written: (error) => {
        if (error !== undefined) {
          log.info?.('admin command rejected', { region: context.regionId, error: error.message });
        }
      },
    });
  }

  /** Splits the region in the middle if `keys` is undefined. */
  async #splitForPd(context: Context, keys: readonly Uint8Array[] | undefined): Promise<void> {
    const { store, log } = this.#options;
    try {
      const middle = keys === undefined ? await store.commands.findMiddleKey(context.regionId) : undefined;
      const wanted = keys ?? (middle === undefined ? [] : [middle]);
      await this.#splitQuietly(context, wanted);
    } catch (error) {
      log.warn?.('failed to find a split key', { region: context.regionId, error: describeError(error) });
    }
  }

  async #splitQuietly(context: Context, keys: readonly Uint8Array[], reason?: pdpb.SplitReason): Promise<void> {
    const outcome = await this.split(context, keys, reason);
    if ('error' in outcome) {
      this.#options.log.info?.('region split failed', { region: context.regionId, error: outcome.error.message });
    }
  }

  /** Called when the split check finds that a region is too large. */
  splitWanted(region: Region, keys: readonly Uint8Array[]): void {
    const { store } = this.#options;
    const peer = store.replicas.get(region.id);
    if (peer === undefined) return;
    const { id: regionId, regionEpoch } = region;
    void this.#splitQuietly(
      newRequestContext({ regionId, regionEpoch, peer: { id: peer.peerId, storeId: store.storeId } }),
      keys,
      pdpb.SplitReason.SIZE,
    );
  }

  /**
   * Splits the region of `context` at `keys`, which may be in any order and must not be views of a reused buffer. Keys
   * outside the region or equal to its start key are ignored. Never rejects.
   */
  async split(
    context: Context,
    keys: readonly Uint8Array[],
    reason: pdpb.SplitReason = pdpb.SplitReason.ADMIN,
  ): Promise<SplitOutcome> {
    const { regionId } = context;
    const refusal = this.#options.kv.refusal(context);
    if (refusal !== undefined) return { error: refusal };
    const peer = must(this.#options.store.replicas.get(regionId), 'a context that passed has its peer');
    const flaw = keys.length === 0 ? 'no split key is specified.' : 'split key should not be empty';
    if (keys.every((key) => key.length === 0))
      return { error: { message: `[region ${regionId}] ${peer.peerId} ${flaw}` } };
    const { region } = peer;
    const splitKeys = fittingSplitKeys(region, withoutParting(region, fittingSplitKeys(region, keys)));
    if (splitKeys.length === 0) {
      const outside = keys.find((key) => !keyInRegion(key, region));
      if (outside !== undefined) return { error: keyNotInRegion(outside, region) };
      // This is TiKV's text. Earlier versions of BR and TiDB Lightning match on it.
      return { error: { message: 'no valid key found for split.' } };
    }
    if (this.#splitting.has(regionId) || this.#splitting.size >= SPLITS_MAX) {
      return { error: { message: `region ${regionId} is being split`, serverIsBusy: { reason: 'split' } } };
    }
    this.#splitting.add(regionId);
    try {
      return await this.#split(context, region, splitKeys, reason);
    } catch (error) {
      reportUnexpected(this.#options.log, error, TesseraError);
      // PD rejects the split during a merge, or is unreachable. ServerIsBusy makes clients back off; with only a
      // message, they would immediately retry on every replica.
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
      return { error: { message: `PD returned ${ids.length} ids for ${keys.length} splits` } };
    const command = batchSplit(keys, ids, true);
    // The new regions accept no writes until the split and all earlier writes are on disk, so flush first. Writes that
    // arrive during a flush remain for the next one.
    for (const limitBytes of UNFLUSHED_LIMITS) {
      if (store.engine.signals().memtableBytes <= limitBytes) break;
      await store.engine.flush();
    }
    const error = await new Promise<RegionError | undefined>((resolve) => {
      kv.admin(context, command, { written: resolve });
    });
    if (error !== undefined) return { error };
    const regions = [...ids.map(({ newRegionId }) => newRegionId), region.id]
      .map((id) => store.replicas.get(id)?.region)
      .filter((found) => found !== undefined)
      .sort((a, b) => compareBytes(a.startKey, b.startKey));
    log.info?.('region split', { region: region.id, into: regions.map(({ id }) => id).join(', ') });
    void pd.reportBatchSplit(regions).catch((error: unknown) => reportUnexpected(log, error, PdError));
    return { regions };
  }
}

export function newRequestContext(init: ContextInit): Context {
  return Context.decode(Context.encode(init));
}
