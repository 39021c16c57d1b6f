/**
 * Sets up authentication between this store and other servers: certificates, the cluster token, users, and the
 * connection to PD, which stores the users.
 */

import { ClusterTokens } from '@tessera/access/cluster';
import { ServerTls, TLS_REFRESH_MS } from '@tessera/access/tls';
import type { Credentials } from '@tessera/grpc';
import type { PdClient } from '@tessera/pd-client';
import type { BackgroundMetrics } from '../metrics/background-metrics.ts';
import type { BootOptions } from '../store-context.ts';
import { Users } from '../users/users.ts';
import { connectPd } from './boot.ts';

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
  knownClusterId: bigint | undefined,
): Promise<Trust> {
  const { certificates, clusterTokens } = await openCredentialFiles(options, parts);
  const credentials = { tls: certificates?.clientOptions, token: clusterTokens?.current };
  const { pd, isPdDown } =
    given === undefined
      ? await connectPd(options, credentials, background.pdCall.bind(background), knownClusterId)
      : { pd: given, isPdDown: false };
  if (given === undefined) parts.defer(async () => pd.close());
  const users = await Users.open({ ...options, pd, credentials, clusterTokens });
  parts.defer(async () => users?.close());
  return { certificates, credentials, pd, isPdDown, users };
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
