/** The credentials with which members, stores and clients authenticate: certificates, the cluster token and users. */
import { ClusterTokens } from '@tessera/access/cluster';
import { ServerTls, TLS_REFRESH_MS } from '@tessera/access/tls';
import type { Env } from '@tessera/env';
import type { Scope } from './common/scope.ts';
import type { PdConfig } from './config/items.ts';
import { Users } from './users/users.ts';

export interface Trust {
  readonly tls: ServerTls | undefined;
  /** Returns the token that this member sends to other servers. */
  readonly clusterToken: (() => string) | undefined;
  /** Undefined when `security.users` is off. */
  readonly users: Users | undefined;
}

export async function openTrust(env: Env, config: PdConfig, log: Env['log'], scope: Scope): Promise<Trust> {
  const { 'security.cacert-path': ca, 'security.cert-path': cert, 'security.key-path': key } = config;
  const tls = await ServerTls.open({ ...env, log }, { ca, cert, key }, config);
  if (tls !== undefined) scope.every(TLS_REFRESH_MS, () => void tls.refresh());
  const tokens = await ClusterTokens.open({ ...env, log }, config['security.cluster-token-path']);
  if (tokens !== undefined) scope.every(TLS_REFRESH_MS, () => void tokens.refresh());
  return { tls, clusterToken: tokens?.current, users: await Users.open(env, config, tokens) };
}
