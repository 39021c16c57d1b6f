/** Connects the PD leader to its own cluster, for background work that needs the stores. */
import { must } from '@tessera/base';
import type { Client } from '@tessera/client';
import type { Env } from '@tessera/env';
import type { Group } from '../members/group.ts';
import type { Trust } from '../trust.ts';

export async function connectToOwnCluster(
  env: Env,
  { tls, clusterToken }: Trust,
  group: Group,
  name: string,
): Promise<Client> {
  // Load the client lazily, because most members never need it.
  const { connect } = await import('@tessera/client');
  return await connect({
    env,
    name,
    pdEndpoints: [must(group.self.clientUrls[0], 'the leader has a client URL')],
    ...(tls === undefined ? {} : { tls: tls.clientOptions }),
    ...(clusterToken === undefined ? {} : { token: clusterToken }),
  });
}
