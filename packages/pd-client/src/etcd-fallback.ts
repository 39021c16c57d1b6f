/**
 * PD's meta storage service is a thin layer over etcd, which every PD also serves directly. TiKV's PD 6.5 lacks the
 * service, and 7.5 lacks its Delete method. The etcd methods reach the same keys, and their fields have the same names.
 */
import { type AnyMethod, type CallOptions, type GrpcClient, GrpcError, Status } from '@tessera/grpc';
import type { Method } from '@tessera/proto';

const ETCD_METHODS: Readonly<Record<string, 'Range' | 'Put' | 'DeleteRange'>> = {
  '/meta_storagepb.MetaStorage/Get': 'Range',
  '/meta_storagepb.MetaStorage/Put': 'Put',
  '/meta_storagepb.MetaStorage/Delete': 'DeleteRange',
};

export function isUnimplementedStatus(error: unknown): boolean {
  return error instanceof GrpcError && error.status === Status.UNIMPLEMENTED;
}

/** Makes a unary call, and repeats it through etcd's API if it is a meta storage method that PD lacks. */
export async function unaryOrEtcd<Q, QI, R, RI>(
  channel: GrpcClient,
  method: Method<Q, QI, R, RI>,
  request: QI,
  options: CallOptions,
): Promise<R> {
  try {
    const response = await channel.unary(method, request, options);
    return method.path.startsWith('/etcdserverpb.') ? withoutClusterId(response) : response;
  } catch (error) {
    const name = ETCD_METHODS[method.path];
    if (name === undefined || !isUnimplementedStatus(error)) throw error;
    const { KV } = await import('@tessera/proto/etcdserverpb');
    return withoutClusterId(await channel.unary(KV[name] as AnyMethod as Method<Q, QI, R, RI>, request, options));
  }
}

/** The cluster ID in etcd's header is that of etcd, not that of PD. */
function withoutClusterId<R>(response: R): R {
  const { header } = response as { readonly header?: { readonly revision: number } };
  return { ...response, header: { clusterId: 0n, revision: header?.revision ?? 0 } };
}
