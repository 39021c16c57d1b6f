/**
 * Serves recover_data.RecoverData, which restores a consistent cluster from volume snapshots taken at slightly
 * different times. BR or `tessera ctl recover-volumes` calls all stores in this order (see TiKV's
 * `snap_recovery/src/services.rs`):
 *
 *   ReadRegionMeta   each store reports the state of its replicas
 *   RecoverRegion    the most up-to-date replica becomes the leader; until then no peer campaigns (`isRecovering`)
 *   WaitApply        waits until every replica has applied its whole log
 *   ResolveKvData    each store locally removes what was written after the timestamp that all volumes cover
 */

import type { Logger } from '@tessera/base';
import { type Clock, sleep } from '@tessera/env';
import { GrpcError, type ServerCall, Status } from '@tessera/grpc';
import * as rd from '@tessera/proto/recover_data';
import type { RaftStoreApi } from '@tessera/raftstore';
import type { ServiceHost } from '../../core/service-host.ts';
import { ClientStream } from '../import/client-stream.ts';
import { removeNewer } from './remove-newer.ts';

const { RecoverData } = rd;

const POLL_MS = 100;
/**
 * The interval between campaigns. A vote takes a few milliseconds, but other peers reject it for one election timeout
 * after their startup.
 */
const CAMPAIGN_MS = 500;

export function openRecovery({
  env,
  log: parent,
  replication,
  server,
  peerStreams: streams,
  storages,
}: ServiceHost): void {
  const { store, engine } = replication;
  const log = parent.child({ name: 'recovery' });
  log.warn?.(
    'PD is marked for snapshot recovery: this store serves no clients until the mark is removed and the store is restarted',
  );
  const recovery = new RegionRecovery(store, env.clock, log);
  server.unary(RecoverData.WaitApply, (call) => {
    streams.add(call);
    void recovery.untilApplied(call).then(() => {
      streams.delete(call);
      if (!call.closed) call.reply(rd.WaitApplyResponse, {});
    });
  });
  server.stream(RecoverData.ReadRegionMeta, (call) => {
    for (const region of recovery.regions()) call.send(rd.RegionMeta, region);
    call.finish();
    return { message: () => {}, halfClosed: () => {} };
  });
  server.stream(RecoverData.RecoverRegion, (call) => {
    const leaders: number[] = [];
    streams.add(call);
    const work = {
      message: async (bytes: Uint8Array): Promise<void> => {
        const { regionId, asLeader } = rd.RecoverRegionRequest.decode(bytes);
        if (asLeader) leaders.push(regionId);
      },
      finish: async (): Promise<void> => {
        await recovery.lead(leaders, call);
        call.reply(rd.RecoverRegionResponse, { storeId: store.storeId });
      },
      abandon: async (): Promise<void> => {},
    };
    return new ClientStream(call, work, () => streams.delete(call));
  });
  server.stream(RecoverData.ResolveKvData, (call) => ({
    message: (bytes) => {
      const { resolvedTs } = rd.ResolveKvDataRequest.decode(bytes);
      const written = (resolvedKeyCount: number, currentCommitTs: bigint): void => {
        if (!call.closed)
          call.send(rd.ResolveKvDataResponse, { storeId: store.storeId, resolvedKeyCount, currentCommitTs });
      };
      log.info?.('removing data written after the recovery timestamp', { after: resolvedTs });
      const remove = (): Promise<unknown> =>
        removeNewer({ engine, tasks: env.tasks, beforeWrite: () => store.beforeWrite() }, resolvedTs, written);
      storages.history
        .recordRollback(resolvedTs)
        .then(remove)
        .then(
          () => call.finish(),
          (error) => call.fail(error),
        );
    },
    halfClosed: () => {},
  }));
}

class RegionRecovery {
  readonly #store: RaftStoreApi;
  readonly #clock: Clock;
  readonly #log: Logger;

  constructor(store: RaftStoreApi, clock: Clock, log: Logger) {
    this.#store = store;
    this.#clock = clock;
    this.#log = log;
  }

  regions(): rd.RegionMetaInit[] {
    const { replicas } = this.#store;
    const known = [...replicas.all()].map(({ region, peerId, lastIndex }): rd.RegionMetaInit => {
      const { id: regionId, startKey, endKey, regionEpoch } = region;
      const { lastTerm: lastLogTerm, committed: commitIndex } = replicas.logStateOf(regionId) ?? {};
      return { regionId, peerId, lastLogTerm, lastIndex, commitIndex, version: regionEpoch?.version, startKey, endKey };
    });
    const gone = [...replicas.tombstones.entries()].flatMap(([regionId, { region }]): rd.RegionMetaInit[] =>
      replicas.get(regionId) !== undefined ? [] : [{ regionId, version: region.regionEpoch?.version, tombstone: true }],
    );
    return [...known, ...gone];
  }

  /** Resolves when this store leads the regions and has applied their whole logs. */
  async lead(regionIds: readonly number[], call: ServerCall): Promise<void> {
    const { replicas, commands } = this.#store;
    const unknown = regionIds.find((id) => replicas.get(id) === undefined);
    if (unknown !== undefined) throw new GrpcError(Status.NOT_FOUND, `region ${unknown} is not on this store`);
    let waiting = regionIds;
    for (let sinceMs = CAMPAIGN_MS; waiting.length > 0 && !call.closed && !this.#store.stopped; sinceMs += POLL_MS) {
      waiting = waiting.filter((id) => !(replicas.get(id)?.isLeader === true && replicas.isCaughtUp(id)));
      if (sinceMs >= CAMPAIGN_MS) {
        sinceMs = 0;
        for (const id of waiting) commands.campaign(id);
      }
      if (waiting.length > 0) await sleep(this.#clock, POLL_MS);
    }
    this.#log.info?.('became the leader of the regions assigned by the recovery', { regions: regionIds.length });
  }

  async untilApplied(call: ServerCall): Promise<void> {
    const { replicas } = this.#store;
    const isBehind = (): boolean =>
      [...replicas.all()].some(({ region, initialized }) => initialized && !replicas.isCaughtUp(region.id));
    while (isBehind() && !call.closed && !this.#store.stopped) await sleep(this.#clock, POLL_MS);
  }
}
