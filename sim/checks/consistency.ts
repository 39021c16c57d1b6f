/**
 * Compares replicas with the stores' own on-demand check. Unlike the simulator's comparison, it allows for the garbage
 * that compaction filters remove at different times on each replica.
 */
import type { Client } from '@tessera/client';
import { openChannel } from '@tessera/client/channels';
import { GrpcError, Status } from '@tessera/grpc';
import { Debug } from '@tessera/proto/debugpb';
import { STORE_PORT } from '../clusters/product-nodes.ts';
import type { PlannedRun } from '../runner/planned-run.ts';
import { hostOf } from '../world/sim-socket.ts';
import { CheckFailure } from './check-failure.ts';
import type { StoreView } from './checkers.ts';

const CALL = { timeoutMs: 60_000 };
/** The check assumes that TTLs expire within 15 minutes of each other on all stores. */
const SKEW_MS_MAX = 10 * 60_000;

export async function checkConsistency(run: PlannedRun, operator: Client, stores: readonly StoreView[]): Promise<void> {
  const { apiVersion, faults } = run.scenario;
  const times = stores.flatMap(({ store }) => store?.env.clock.wallMs() ?? []);
  const isSkewed = faults['wall-jump'] !== undefined || Math.max(...times) - Math.min(...times) > SKEW_MS_MAX;
  if (apiVersion === 2 && isSkewed) return;
  const check = async (regionId: number): Promise<boolean> => {
    const holders = stores.filter(({ store }) => store?.peers.has(regionId));
    const leader = holders.find(({ store }) => store?.peers.get(regionId)?.isLeader);
    // A region without replicas has been merged.
    if (leader === undefined) return holders.length === 0;
    const host = hostOf(leader.id);
    const channel = openChannel(operator, { host, port: STORE_PORT, address: `${host}:${STORE_PORT}` });
    try {
      await channel.unary(Debug.CheckRegionConsistency, { regionId }, CALL);
      return true;
    } catch (error) {
      if (!(error instanceof GrpcError)) run.fail(error);
      else if (error.status === Status.DATA_LOSS) run.fail(new CheckFailure('replicas', error.message));
      return false;
    } finally {
      channel.close();
    }
  };
  for (const regionId of new Set(stores.flatMap(({ store }) => [...(store?.peers.keys() ?? [])])))
    await run.serveLastCalls({ lastCalls: () => [() => check(regionId)], checkHistory: () => {} });
}
