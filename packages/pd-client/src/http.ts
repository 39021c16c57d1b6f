/** The clients of the JSON APIs that PD's client port and the status ports of stores serve. They do not wait for a server. */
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

/** Sends requests to PD's HTTP API. Any member serves them, because a follower forwards them to the leader. */
export class PdHttpClient {
  readonly #network: Network;
  /** It is called for each request, because credential files can change while a command runs. */
  readonly #options: () => Omit<HttpOptions, 'method' | 'body'>;
  /** The member that responded last comes first, so an unreachable member causes a delay only once. */
  #endpoints: readonly string[];

  constructor(network: Network, endpoints: readonly string[], options: () => Omit<HttpOptions, 'method' | 'body'>) {
    this.#network = network;
    this.#endpoints = endpoints;
    this.#options = options;
  }

  /** Tries the members in order until one responds. That response is final, even if it is an error. */
  async request(method: string, path: string, body?: unknown): Promise<HttpResult> {
    const options = { ...this.#options(), method, body };
    let failure: unknown;
    for (const endpoint of this.#endpoints) {
      try {
        const response = await requestHttp(this.#network, endpoint, path, options);
        this.#endpoints = [...new Set([endpoint, ...this.#endpoints])];
        return response;
      } catch (error) {
        failure ??= error;
      }
    }
    throw failure;
  }
}
