/** grpc.health.v1.Health. It reports SERVING unless the member is shutting down or its disk is stalled. */
import { GrpcError, type ServerCall, Status } from '@tessera/grpc';
import * as health from '@tessera/proto/grpc.health.v1';
import type { MemberContext } from '../context.ts';
import type { Rpc } from './rpc.ts';
import { afterRequest } from './watch-stream.ts';

const { SERVING, NOT_SERVING, SERVICE_UNKNOWN } = health.HealthCheckResponse_ServingStatus;
/** The empty name refers to the server as a whole. */
const SERVICES: readonly string[] = [
  '',
  'pdpb.PD',
  'keyspacepb.Keyspace',
  'meta_storagepb.MetaStorage',
  'etcdserverpb.KV',
  'etcdserverpb.Watch',
  'etcdserverpb.Lease',
];

export function registerHealthService(rpc: Rpc, pd: MemberContext): void {
  const watchers = new Set<ServerCall>();
  const { disks } = pd.group.log;
  const status = (): number => (pd.closing.aborted || disks.own.isStalled ? NOT_SERVING : SERVING);
  const notify = (): void => {
    for (const call of watchers) call.send(health.HealthCheckResponse, { status: status() });
  };
  pd.closing.addEventListener('abort', notify);
  disks.health.onChange(notify);

  rpc.unary(health.Health.Check, ({ service }) => {
    if (!SERVICES.includes(service)) throw new GrpcError(Status.NOT_FOUND, `unknown service ${service}`);
    return { status: status() };
  });
  rpc.unary(health.Health.List, () => ({
    statuses: new Map(SERVICES.map((service) => [service, { status: status() }])),
  }));
  rpc.stream(health.Health.Watch, (call) =>
    afterRequest((bytes) => {
      const { service } = health.HealthCheckRequest.decode(bytes);
      const known = SERVICES.includes(service);
      call.send(health.HealthCheckResponse, { status: known ? status() : SERVICE_UNKNOWN });
      if (known) watchers.add(call);
      return { message: () => undefined, halfClosed: () => undefined, cancelled: () => watchers.delete(call) };
    }),
  );
}
