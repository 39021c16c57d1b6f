/**
 * Reports what a PD that is rebuilt must know of this store (`rebuild.ts` in the pd package): its registration, and the
 * IDs and timestamps that must never be issued again. The keys are read in pages, so the store stays responsive.
 *
 * It also tells any PD what this store has seen of PD, so that a superseded one stops (`witnesses.ts` there).
 */
import { copyBytes, describeError, ignoreFault } from '@tessera/base';
import {
  composeTimestamp,
  DATA_END_KEY,
  dataKey,
  decodeLock,
  keyspaceIdAt,
  laterTs,
  RAW_KEY_BYTE,
  SharedLocks,
  timestampOfKey,
} from '@tessera/codec';
import { CF, type EngineIterator, runRead } from '@tessera/engine';
import { endsWithin } from '@tessera/env';
import { Status } from '@tessera/grpc';
import {
  Repair,
  StoreSurvey,
  type StoreSurveyInit,
  WitnessRequest,
  WitnessResponse,
  type WitnessResponseInit,
} from '@tessera/proto/tesserapb';
import { mvcc } from '@tessera/storage';
import { describeStore } from '../../core/boot/boot.ts';
import { STORE_VERSION } from '../../core/common/version.ts';
import type { ServiceHost } from '../../core/service-host.ts';

/** The survey yields after each page, which takes about a millisecond. */
const PAGE_ROWS = 4096;
/** A PD that is electing a leader responds within this time. */
const PD_TIMEOUT_MS = 3000;
/** A PD that waits for longer takes this store for unreachable. It repeats its request while the search continues. */
const SEARCH_MS = 300;

async function hasPd({ pd }: ServiceHost): Promise<boolean> {
  return (await pd.getTimestamp({ timeoutMs: PD_TIMEOUT_MS }).catch(ignoreFault)) !== undefined;
}

/** An upper bound for the timestamps of PD, as far as this store knows. */
function timestampBound({ clusterState: { facts }, env, pd }: ServiceHost): bigint {
  const { timestampLeadMs } = facts;
  const leadTs =
    timestampLeadMs === undefined ? 0n : composeTimestamp(Math.floor(env.clock.wallMs()) + timestampLeadMs, 0);
  return [leadTs, BigInt(facts.pdTimestamp ?? 0), pd.progress.timestamp].reduce(laterTs);
}

/** A store accepts a generation only from its own PD. The caller may be a copy of that PD in another deployment. */
async function witness(host: ServiceHost, request: WitnessRequest): Promise<WitnessResponseInit> {
  const { env, pd, clusterState, ident } = host;
  if (request.generation > pd.progress.generation)
    await endsWithin(env.clock, SEARCH_MS, pd.rediscover().catch(ignoreFault));
  const isRunning = request.probesPd && (await hasPd(host));
  const { generation, timestamp, addresses } = pd.progress;
  if (generation > 1 && generation === request.generation) await clusterState.update({});
  const seen = { generation, lastTs: timestamp, maxTs: timestampBound(host) };
  return { clusterId: ident.clusterId, ...seen, pdAddresses: addresses, hasPd: isRunning };
}

export function openSurvey(host: ServiceHost): void {
  host.server.unary(Repair.Witness, (call, bytes) => {
    witness(host, WitnessRequest.decode(bytes)).then(
      (response) => call.reply(WitnessResponse, response),
      (error: unknown) => call.finish(Status.INTERNAL, describeError(error)),
    );
  });
  host.server.unary(Repair.Survey, (call) => {
    const respond = async (): Promise<void> => {
      // Two PDs of one cluster would issue the same IDs and timestamps.
      if (!(await hasPd(host))) call.reply(StoreSurvey, await survey(host));
      else call.finish(Status.FAILED_PRECONDITION, 'its PD is running: stop all PD members of the cluster first');
    };
    respond().catch((error: unknown) => call.finish(Status.INTERNAL, describeError(error)));
  });
}

async function survey(host: ServiceHost): Promise<StoreSurveyInit> {
  const { ident, clusterState, online, replication, storages } = host;
  const { maxTs, keyspaceIds } = await surveyKeys(host);
  const { address, startSeconds, stores } = clusterState.facts;
  const regions = [...replication.store.replicas.all()].map(({ region }) => region);
  const peers = regions.flatMap((region) => region.peers);
  const addresses = { address, statusAddress: `${online.chosen['server.advertise-status-addr'] ?? ''}` };
  const safePoint = storages.txn.gc?.polledSafePoint;
  return {
    clusterId: ident.clusterId,
    store: describeStore(ident.storeId, online.current, addresses, startSeconds, {
      version: STORE_VERSION,
      gitHash: '',
    }),
    others: stores.map((other) => ({ id: other.id, address: other.address })),
    peerStoreIds: [...new Set(peers.map(({ storeId }) => storeId))],
    maxId: [...stores, ...regions, ...peers].reduce((max, { id }) => Math.max(max, id), ident.storeId),
    maxTs: [maxTs, timestampBound(host), storages.txn.concurrency.maxTs].reduce(laterTs),
    safePoint: safePoint ?? 0n,
    knowsSafePoint: safePoint !== undefined,
    keyspaceIds,
    generation: host.pd.progress.generation,
  };
}

async function surveyKeys({
  env,
  online,
  replication: { engine },
}: ServiceHost): Promise<{ readonly maxTs: bigint; readonly keyspaceIds: number[] }> {
  const hasKeyspaces = online.current['storage.api-version'] === 2;
  const keyspaceIds = new Set<number>();
  let maxTs = 0n;
  using snapshot = engine.snapshot();
  const scan = async (
    lower: Uint8Array,
    open: (lower: Uint8Array) => EngineIterator,
    tsOf: (rows: EngineIterator) => bigint,
  ): Promise<void> => {
    for (let next: Uint8Array | undefined = lower; next !== undefined;) {
      const from: Uint8Array = next;
      next = await runRead(engine, snapshot, () => {
        using rows = open(from);
        rows.seekToFirst();
        for (let count = 0; rows.valid; rows.next()) {
          if (count++ === PAGE_ROWS) return copyBytes(rows.key());
          maxTs = laterTs(maxTs, tsOf(rows));
          if (hasKeyspaces) keyspaceIds.add(keyspaceIdAt(rows.key(), 1));
        }
        return undefined;
      });
      await env.tasks.background.yield();
    }
  };
  const ofKey = (rows: EngineIterator): bigint => timestampOfKey(rows.key());
  const ofLock = (rows: EngineIterator): bigint => {
    const lock = decodeLock(rows.value());
    return lock instanceof SharedLocks ? 0n : laterTs(lock.startTs, lock.forUpdateTs);
  };
  const first = dataKey(new Uint8Array(0));
  await scan(first, (lower) => mvcc.txnIterator(snapshot, CF.write, { lower, upper: DATA_END_KEY }), ofKey);
  await scan(first, (lower) => mvcc.txnIterator(snapshot, CF.lock, { lower, upper: DATA_END_KEY }), ofLock);
  if (hasKeyspaces) {
    const upper = dataKey(Uint8Array.of(RAW_KEY_BYTE + 1));
    await scan(dataKey(Uint8Array.of(RAW_KEY_BYTE)), (lower) => snapshot.iterator(CF.default, { lower, upper }), ofKey);
  }
  // This stands for the keys of API V1 clients.
  keyspaceIds.delete(-1);
  return { maxTs, keyspaceIds: [...keyspaceIds] };
}
