/** The client of the JSON APIs that PD's client port and the status ports of stores serve. It does not retry. */
import { fromUtf8 } from '@tessera/base';
import type { Network } from '@tessera/env';
import type { Credentials } from '@tessera/grpc';
import { tokenHeaders } from '@tessera/grpc/token';

export interface HttpOptions extends Pick<Credentials, 'tls' | 'token'> {
  readonly timeoutMs: number;
  /** Default: GET. */
  readonly method?: string;
  /** The value that is sent as JSON. */
  readonly body?: unknown;
}

export interface HttpResult {
  readonly status: number;
  readonly text: string;
}

/** Sends one request to `address`, which is `host:port` or a URL. Rejects only if there is no response. */
export async function requestHttp(
  network: Network,
  address: string,
  path: string,
  { tls, token, timeoutMs, method = 'GET', body }: HttpOptions,
): Promise<HttpResult> {
  const origin = /^https?:\/\//.test(address) ? address : `${tls === undefined ? 'http' : 'https'}://${address}`;
  const response = await network.request(origin + path, {
    method,
    timeoutMs,
    headers: tokenHeaders(token),
    ...(tls && { tls }),
    ...(body !== undefined && { body: JSON.stringify(body) }),
  });
  return { status: response.status, text: fromUtf8(response.body).trim() };
}
