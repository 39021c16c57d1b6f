/** A store of a healed cluster must report that it serves, in each of the ways in which client-go asks. */
import type { ClientEnv } from '@tessera/client';
import { GrpcClient } from '@tessera/grpc';
import { Health, HealthCheckResponse_ServingStatus } from '@tessera/proto/grpc.health.v1';
import { Tikv } from '@tessera/proto/tikvpb';
import { STORE_PORT } from '../clusters/product-nodes.ts';
import { exchange } from '../txn/region-calls.ts';
import { hostOf } from '../world/sim-socket.ts';
import type { StoreView } from './checkers.ts';

const CALL = { timeoutMs: 5000 };
const FEEDBACK = { requests: [{ cmd: { kind: 'getHealthFeedback', value: {} } as const }], requestIds: [1] };

function firstWatched(channel: GrpcClient): Promise<HealthCheckResponse_ServingStatus> {
  return new Promise((resolve, reject) => {
    channel.stream(Health.Watch, { message: ({ status }) => resolve(status), end: reject }, CALL).send({});
  });
}

export async function reportsHealth(
  env: ClientEnv,
  { id, store }: StoreView,
  token: string | undefined,
  hasBatches: boolean,
): Promise<boolean> {
  const channel = new GrpcClient({ ...env, host: hostOf(id), port: STORE_PORT, token });
  try {
    const { status } = await channel.unary(Health.Check, {}, CALL);
    const watched = await firstWatched(channel);
    const { statuses } = await channel.unary(Health.List, {}, CALL);
    const [response] = hasBatches
      ? await exchange(channel, Tikv.BatchCommands, FEEDBACK, CALL)
      : [await channel.unary(Tikv.GetHealthFeedback, {}, CALL)];
    const all = [status, watched, statuses.get('')?.status];
    const isServing = all.every((one) => one === HealthCheckResponse_ServingStatus.SERVING);
    return isServing && response?.healthFeedback?.storeId === store?.storeId;
  } finally {
    channel.close();
  }
}
