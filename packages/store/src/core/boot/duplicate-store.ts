/**
 * Detects a copied data directory. Two processes with the same identity would vote twice in each region, and writes
 * acknowledged by a quorum could be lost. A store therefore does not start while a store with its identity responds at
 * the address registered in PD.
 *
 * If PD was copied too, there are two separate clusters. The copied PD has received no heartbeat from the store since
 * it started, so the check passes.
 */
import { ignoreFault, reportUnexpected } from '@tessera/base';
import { GrpcClient, GrpcError } from '@tessera/grpc';
import type { PdClient } from '@tessera/pd-client';
import { parseAddress } from '../../config/config.ts';
import { StoreError, type StoreIdent } from '../common/store-ident.ts';
import type { BootOptions } from '../store-context.ts';
import type { Trust } from './trust.ts';

/** A stale address may belong to a machine that no longer exists. */
const TIMEOUT_MS = 1000;

export async function rejectDuplicateStore(
  options: BootOptions,
  trust: Pick<Trust, 'pd' | 'credentials'>,
  ident: StoreIdent,
): Promise<void> {
  const { config, signal } = options;
  const text = await knownAddress(trust.pd, ident.storeId, signal);
  // If another process listens on our own address, binding the port fails anyway.
  if (text !== (config['server.advertise-addr'] || config['server.addr']))
    await rejectDuplicateStoreAt(options, trust, ident, text);
}

/** If `text` can be this store's own address, call it before the store listens, so that it cannot detect itself. */
export async function rejectDuplicateStoreAt(
  { env, config, log, signal }: BootOptions,
  { credentials }: Pick<Trust, 'credentials'>,
  ident: StoreIdent,
  text: string,
): Promise<void> {
  const address = parseAddress(text);
  if (address === undefined) return;
  const { Debug } = await import('@tessera/proto/debugpb');
  const { network, clock, tasks } = env;
  const client = new GrpcClient({ network, clock, tasks, log, ...address, ...credentials });
  const options = { timeoutMs: TIMEOUT_MS, signal };
  const found = await Promise.all([
    client.unary(Debug.GetClusterInfo, {}, options),
    client.unary(Debug.GetStoreInfo, {}, options),
  ]).catch((error: unknown) => reportUnexpected(log, error, GrpcError));
  client.close();
  if (found?.[0].clusterId !== ident.clusterId || found[1].storeId !== ident.storeId) return;
  throw new StoreError(
    'KV:Store:Twin',
    `store ${ident.storeId} runs at ${text}, and ${config['storage.data-dir']} is a copy of its directory: ` +
      'stop that store first, or start this store with an empty directory',
  );
}

/** Returns an empty string if PD does not know the store or has received no heartbeat from it. */
async function knownAddress(pd: PdClient, storeId: number, signal: AbortSignal): Promise<string> {
  const known = await pd.getStore(storeId, { signal, timeoutMs: TIMEOUT_MS }).catch(ignoreFault);
  // Before the first heartbeat, Tessera's PD returns no statistics, and TiKV's PD returns empty ones.
  return known?.stats?.storeId === storeId ? known.store.address : '';
}
