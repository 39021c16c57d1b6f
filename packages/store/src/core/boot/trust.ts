/**
 * Sets up authentication between this store and other servers: certificates, the cluster token, users, and the
 * connection to PD, which stores the users.
 */

import { ClusterTokens } from '@tessera/access/cluster';
import { ServerTls, TLS_REFRESH_MS } from '@tessera/access/tls';
import type { Credentials } from '@tessera/grpc';
import type { PdClient, PdClientOptions } from '@tessera/pd-client';
import type { ClusterState } from '../common/cluster-state.ts';
import { readIdent } from '../common/store-ident.ts';
import type { BackgroundMetrics } from '../metrics/background-metrics.ts';
import type { BootOptions } from '../store-context.ts';
import { Users } from '../users/users.ts';
import { connectPd, retryWhilePdIsDown } from './boot.ts';

export interface Trust {
  readonly certificates: ServerTls | undefined;
  /** The credentials for connections to other servers. */
  readonly credentials: Credentials;
  readonly pd: PdClient;
  /** PD was unreachable, and the store starts without it. */
  readonly isPdDown: boolean;
  /** Undefined when `security.users` is off. */
  readonly users: Users | undefined;
}

/** `given` is an existing PD client, which the caller must close. See `connectPd` for `knownClusterId`. */
export async function openTrust(
  options: BootOptions,
  given: PdClient | undefined,
  parts: AsyncDisposableStack,
  background: BackgroundMetrics,
  clusterState: ClusterState,
  knownClusterId: bigint | undefined,
): Promise<Trust> {
  const { certificates, clusterTokens } = await openCredentialFiles(options, parts);
  const credentials = { tls: certificates?.clientOptions, token: clusterTokens?.current };
  const hooks = { onCall: background.pdCall.bind(background), ...(await rememberPd(options, clusterState)) };
  const { pd, isPdDown } =
    given === undefined ? await connectPd(options, credentials, hooks, knownClusterId) : { pd: given, isPdDown: false };
  if (given === undefined) parts.defer(async () => pd.close());
  const users = await Users.open({
    ...options,
    pd,
    credentials,
    clusterTokens,
    retry: (fetch) => retryWhilePdIsDown(options, 'fetch the list of users', fetch),
  });
  parts.defer(async () => users?.close());
  return { certificates, credentials, pd, isPdDown, users };
}

/** Makes the PD client reject a PD that is behind what this store has seen before it restarted. */
async function rememberPd(
  { env, config }: BootOptions,
  clusterState: ClusterState,
): Promise<Pick<PdClientOptions, 'seen' | 'onGeneration'>> {
  const { pdGeneration: saved, pdTimestamp = 0, address } = clusterState.facts;
  const own = address === '' ? undefined : (await readIdent(env.disk, config['storage.data-dir']))?.clusterId;
  const generation = saved !== undefined && saved.clusterId === `${own}` ? saved.generation : 0;
  return {
    seen: own === undefined ? undefined : { clusterId: own, generation, timestamp: BigInt(pdTimestamp) },
    onGeneration: (clusterId, later) => {
      if (clusterId === (own ?? clusterId))
        void clusterState.update({ pdGeneration: { clusterId: `${clusterId}`, generation: later } });
    },
  };
}

/** Reads the certificates and the cluster token, and reloads them until `parts` is disposed. */
async function openCredentialFiles(
  { env, config, log }: BootOptions,
  parts: AsyncDisposableStack,
): Promise<{ certificates: ServerTls | undefined; clusterTokens: ClusterTokens | undefined }> {
  const { 'security.ca-path': ca, 'security.cert-path': cert, 'security.key-path': key } = config;
  const certificates = await ServerTls.open({ ...env, log }, { ca, cert, key }, config);
  const clusterTokens = await ClusterTokens.open({ ...env, log }, config['security.cluster-token-path']);
  if (certificates !== undefined || clusterTokens !== undefined) {
    const refresh = (): void => {
      timer = env.clock.setTimer(TLS_REFRESH_MS, refresh);
      void certificates?.refresh();
      void clusterTokens?.refresh();
    };
    let timer = env.clock.setTimer(TLS_REFRESH_MS, refresh);
    parts.defer(async () => timer.cancel());
  }
  return { certificates, clusterTokens };
}
