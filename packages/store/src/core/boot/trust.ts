/**
 * Sets up authentication between this store and other servers: certificates, the cluster token, users, and the
 * connection to PD, which stores the users.
 */

import { readClusterToken } from '@tessera/access/cluster';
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
  const { env, config } = options;
  const certificates = await openTls(options, parts);
  const token = await readClusterToken(env.disk, config['security.cluster-token-path']);
  const credentials = { tls: certificates?.clientOptions, token };
  const { pd, isPdDown } =
    given === undefined
      ? await connectPd(options, credentials, background.pdCall.bind(background), knownClusterId)
      : { pd: given, isPdDown: false };
  if (given === undefined) parts.defer(async () => pd.close());
  const users = await Users.open({ ...options, pd, credentials });
  parts.defer(async () => users?.close());
  return { certificates, credentials, pd, isPdDown, users };
}

async function openTls({ env, config, log }: BootOptions, parts: AsyncDisposableStack): Promise<ServerTls | undefined> {
  const { 'security.ca-path': ca, 'security.cert-path': cert, 'security.key-path': key } = config;
  const tls = await ServerTls.open({ ...env, log }, { ca, cert, key }, config);
  if (tls === undefined) return undefined;
  const refresh = (): void => {
    timer = env.clock.setTimer(TLS_REFRESH_MS, refresh);
    void tls.refresh();
  };
  let timer = env.clock.setTimer(TLS_REFRESH_MS, refresh);
  parts.defer(async () => timer.cancel());
  return tls;
}
