/** Connects the PD leader to its own cluster, for background work that needs the stores. */
import type { Client } from '@tessera/client';
import type { PdServiceHost } from '@tessera/pd/service-host';

export async function connectToOwnCluster(host: PdServiceHost, name: string): Promise<Client> {
  // Load the client lazily, because most members never need it.
  const { connect } = await import('@tessera/client');
  return await connect({ ...host.clientOptions(), name });
}
