/** Everything that a store or PD can be asked: each gRPC method in the .proto files, and each HTTP route. */
import { PD_ROUTES, PD_RULES, STORE_ROUTES, storeRules } from '@tessera/access';
import protobuf from 'protobufjs';
import { PROTOS } from './messages.ts';

interface TargetBase {
  /** A gRPC path, or an HTTP method and path. */
  readonly name: string;
  readonly server: 'pd' | 'store';
  /** Targets of one group are fuzzed together, because they work on the same state. */
  readonly group: string;
  /** An administrator or a cluster member may use it to make ordinary requests fail, for example to remove a store. */
  readonly isPrivileged: boolean;
}

export interface GrpcTarget extends TargetBase {
  readonly kind: 'grpc';
  readonly request: protobuf.Type;
  readonly isClientStream: boolean;
}

export interface HttpTarget extends TargetBase {
  readonly kind: 'http';
  readonly method: string;
  readonly path: string;
}

export type Target = GrpcTarget | HttpTarget;

function methodsOf(scope: protobuf.NamespaceBase): protobuf.Method[] {
  return scope.nestedArray.flatMap((item) => {
    if (item instanceof protobuf.Service) return item.methodsArray;
    return item instanceof protobuf.Namespace ? methodsOf(item) : [];
  });
}

function grpcTargets(): GrpcTarget[] {
  const rules = { pd: PD_RULES, store: storeRules(true) };
  return methodsOf(PROTOS).flatMap(({ parent, name: method, resolvedRequestType: request, requestStream }) => {
    const service = parent?.fullName.slice(1) ?? '';
    const name = `/${service}/${method}`;
    return (['pd', 'store'] as const).flatMap((server): GrpcTarget[] => {
      // The rule tables name every method that a server implements.
      const need = rules[server].get(name)?.need;
      if (need === undefined || request === null) return [];
      const isPrivileged = need === 'admin' || need === 'cluster';
      const group = `${server} ${service.split('.')[0]} ${isPrivileged}`;
      return [{ kind: 'grpc', name, server, group, isPrivileged, request, isClientStream: requestStream === true }];
    });
  });
}

function httpTargets(server: 'pd' | 'store', routes: ReadonlyMap<string, unknown>): HttpTarget[] {
  return [...routes.keys()].map((name) => {
    const [method = '', path = ''] = name.split(' ');
    const group = `${server} ${path
      .split('/')
      .slice(0, server === 'pd' ? 5 : 1)
      .join('/')
      .replace(/s$/, '')}`;
    return { kind: 'http', name, server, group, isPrivileged: method !== 'GET', method, path };
  });
}

/** Whether PD serves the target on its peer port instead of its client port. */
export function isPeerTarget({ name }: Target): boolean {
  return name.startsWith('/pdpeer.');
}

export const TARGETS: readonly Target[] = [
  ...grpcTargets(),
  ...httpTargets('pd', PD_ROUTES),
  ...httpTargets('store', STORE_ROUTES),
];
