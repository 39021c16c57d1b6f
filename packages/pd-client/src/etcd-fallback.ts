/**
 * PD's meta storage service is a thin layer over etcd, which every PD also serves directly. The etcd methods reach the same
 * keys, and their fields have the same names. They replace the service wherever that of TiKV's PD falls short
 * (pkg/mcs/metastorage/server/grpc_service.go):
 *
 * - Version 6.5 lacks the service, and 7.5 lacks its Delete method.
 * - Get returns keys without their revisions.
 * - Delete ignores the end of a range.
 * - Every error of etcd becomes the type UNKNOWN in the header, even one that a retry would overcome.
 *
 * The service is still tried first, because Tessera's PD reveals storage credentials only through it.
 */
import { type AnyMethod, type CallOptions, type GrpcClient, GrpcError, Status } from '@tessera/grpc';
import type { Method } from '@tessera/proto';
import { type DeleteRequestInit, ErrorType, type GetResponse } from '@tessera/proto/meta_storagepb';

const ETCD_METHODS: Readonly<Record<string, 'Range' | 'Put' | 'DeleteRange'>> = {
  '/meta_storagepb.MetaStorage/Get': 'Range',
  '/meta_storagepb.MetaStorage/Put': 'Put',
  '/meta_storagepb.MetaStorage/Delete': 'DeleteRange',
};

export function isUnimplementedStatus(error: unknown): boolean {
  return error instanceof GrpcError && error.status === Status.UNIMPLEMENTED;
}

/** Makes a unary call, and repeats it through etcd's API if it is a meta storage method that PD has not fully served. */
export async function unaryOrEtcd<Q, QI, R, RI>(
  channel: GrpcClient,
  method: Method<Q, QI, R, RI>,
  request: QI,
  options: CallOptions,
  isTessera: boolean,
): Promise<R> {
  const name = ETCD_METHODS[method.path];
  if (name === undefined) {
    const response = await channel.unary(method, request, options);
    return method.path.startsWith('/etcdserverpb.') ? withoutClusterId(response) : response;
  }
  const deletesRange = name === 'DeleteRange' && ((request as DeleteRequestInit).rangeEnd?.length ?? 0) > 0;
  const response = await channel.unary(method, request, options).catch(unlessUnimplemented);
  const isServed = isTessera || (!deletesRange && isComplete((response ?? {}) as Partial<GetResponse>));
  if (response !== undefined && isServed) return response;
  const { KV } = await import('@tessera/proto/etcdserverpb');
  try {
    return withoutClusterId(await channel.unary(KV[name] as AnyMethod as Method<Q, QI, R, RI>, request, options));
  } catch (error) {
    // A server without etcd's API is not TiKV's PD, so its response stands.
    if (response !== undefined && isUnimplementedStatus(error)) return response;
    throw error;
  }
}

function unlessUnimplemented(error: unknown): undefined {
  if (!isUnimplementedStatus(error)) throw error;
}

function isComplete({ header, kvs }: Partial<GetResponse>): boolean {
  return header?.error?.type !== ErrorType.UNKNOWN && kvs?.[0]?.modRevision !== 0;
}

/** The cluster ID in etcd's header is that of etcd, not that of PD. */
function withoutClusterId<R>(response: R): R {
  const { header } = response as { readonly header?: { readonly revision: number } };
  return { ...response, header: { clusterId: 0n, revision: header?.revision ?? 0 } };
}
