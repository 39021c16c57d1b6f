/**
 * Direct connections to the servers of a client's cluster, for the services that the client does not call itself. They use
 * its network and credentials, which the caller never sees. Like `extension.ts`, this is not published.
 */
import { type ClientOptions, GrpcClient } from '@tessera/grpc';
import type { Endpoint } from '@tessera/pd-client';
import { type HttpOptions, type HttpResult, PdHttpClient, requestHttp } from '@tessera/pd-client/http';
import type { Client } from './client.ts';
import { PARTS } from './client-parts.ts';

const PD_HTTP_TIMEOUT_MS = 60_000;

export type ChannelOptions = Pick<
  ClientOptions,
  'addressee' | 'limits' | 'connectTimeoutMs' | 'keepaliveMs' | 'keepaliveTimeoutMs'
>;

/** The caller must close the channel. */
export function openChannel(client: Client, { host, port }: Endpoint, options: ChannelOptions = {}): GrpcClient {
  const { env, credentials } = client[PARTS].context;
  return new GrpcClient({ ...env, ...credentials, ...options, host, port });
}

/** Sends one request to `address`, which is `host:port` or a URL. Rejects only if there is no response. */
export function callHttp(
  client: Client,
  address: string,
  path: string,
  options: Omit<HttpOptions, 'tls' | 'token'>,
): Promise<HttpResult> {
  const { env, credentials } = client[PARTS].context;
  return requestHttp(env.network, address, path, { ...credentials, ...options });
}

/** Waits for a PD leader, and sends one request to its HTTP API. */
export async function requestPd(
  client: Client,
  method: string,
  path: string,
  body?: unknown,
  timeoutMs = PD_HTTP_TIMEOUT_MS,
): Promise<HttpResult> {
  const { env, credentials } = client[PARTS].context;
  const { address } = await client.pd.findLeader();
  const pd = new PdHttpClient(env.network, [address], () => ({ ...credentials, timeoutMs }));
  return await pd.request(method, path, body);
}
