/** How a store and the others know each other: certificates, the token of the cluster, users, and the placement driver that has them. */
import { readClusterToken } from '@tessera/access/cluster';
import type { Credentials } from '@tessera/grpc';
import type { PdClient } from '@tessera/pd-client';
import type { BackgroundMetrics } from '../metrics/background-metrics.ts';
import { Certificates } from '../tls.ts';
import { Users } from '../users/users.ts';
import { type BootOptions, connectPd } from './boot.ts';

export interface Trust {
  readonly certificates: Certificates | undefined;
  /** For connections to other servers. */
  readonly credentials: Credentials;
  readonly pd: PdClient;
  /** Undefined when `security.users` is off. */
  readonly users: Users | undefined;
}

/** `given`: a client of the placement driver that is the caller's to close. */
export async function openTrust(
  options: BootOptions,
  given: PdClient | undefined,
  parts: AsyncDisposableStack,
  background: BackgroundMetrics,
): Promise<Trust> {
  const { env, config, log } = options;
  const certificates = await Certificates.load({ ...env, log }, config);
  parts.defer(async () => certificates?.close());
  const token = await readClusterToken(env.disk, config['security.cluster-token-path']);
  const credentials = { tls: certificates && { material: certificates.material }, token };
  const pd = given ?? (await connectPd(options, credentials, background.pdCall.bind(background)));
  if (given === undefined) parts.defer(async () => pd.close());
  const users = await Users.open({ ...options, pd, credentials });
  parts.defer(async () => users?.close());
  return { certificates, credentials, pd, users };
}
