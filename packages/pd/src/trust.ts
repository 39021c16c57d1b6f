/** The credentials with which members, stores and clients authenticate: certificates, the cluster token and users. */
import { readClusterToken } from '@tessera/access/cluster';
import { ServerTls, TLS_REFRESH_MS } from '@tessera/access/tls';
import type { Env } from '@tessera/env';
import type { Scope } from './common/scope.ts';
import type { PdConfig } from './config/items.ts';
import { Users } from './users/users.ts';

export interface Trust {
  readonly tls: ServerTls | undefined;
  readonly clusterToken: string | undefined;
  /** Undefined when `security.users` is off. */
  readonly users: Users | undefined;
}

export async function openTrust(env: Env, config: PdConfig, log: Env['log'], scope: Scope): Promise<Trust> {
  const { 'security.cacert-path': ca, 'security.cert-path': cert, 'security.key-path': key } = config;
  const tls = await ServerTls.open({ ...env, log }, { ca, cert, key }, config);
  if (tls !== undefined) scope.every(TLS_REFRESH_MS, () => void tls.refresh());
  const clusterToken = await readClusterToken(env.disk, config['security.cluster-token-path']);
  return { tls, clusterToken, users: await Users.open(env, config, clusterToken) };
}
