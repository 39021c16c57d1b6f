/** PD's HTTP API for the administration commands, with the errors and the output that they share. */

import { TesseraError } from '@tessera/base';
import { type Network, NetworkError } from '@tessera/env';
import { type HttpOptions, type HttpResult, PdHttpClient, requestHttp } from '@tessera/pd-client/http';
import { Command } from 'commander';
import { parseEndpoints } from '../common/options.ts';
import { json, print } from '../common/terminal.ts';
import {
  type CtlOptions,
  ctlLine,
  isJson,
  openTarget,
  type Target,
  timeoutOf,
  tlsOptions,
  tokenOf,
} from './session.ts';

const V1 = '/pd/api/v1';
/** A firewall may hide the status ports, which must not delay a command for long. */
const STATUS_TIMEOUT_MS = 2000;

/** PD rejected the request. The message is PD's own. */
class RefusedError extends TesseraError {
  override name = 'RefusedError';

  constructor(message: string, status: number) {
    super('CLI:PdRefused', message, { details: { status } });
  }
}

export interface StoreMeta {
  readonly id: number;
  readonly address: string;
  readonly status_address?: string;
  readonly state_name: string;
}

export class PdApi {
  readonly target: Pick<Target, 'options' | 'env'>;
  readonly options: CtlOptions;
  readonly #network: Network;
  #http: PdHttpClient | undefined;

  constructor(target: Pick<Target, 'options' | 'env'>) {
    this.target = target;
    this.#network = target.env.network;
    this.options = target.options;
  }

  /** Returns a ready-to-run `ctl` command line for the same cluster. */
  commandLine(...words: readonly string[]): string {
    return ctlLine(this.options, ...words);
  }

  /** Prints the outcome of a change, as `{ "message": ... }` if JSON output was requested. */
  report(message: string): void {
    print(isJson(this.options) ? json({ message }) : message);
  }

  /** Prints a follow-up command for people. JSON output has no such hints. */
  suggest(text: string, ...words: readonly string[]): void {
    if (!isJson(this.options)) print(`${text}: ${this.commandLine(...words)}`);
  }

  /** Returns the stores that have not been removed. */
  async stores(): Promise<StoreMeta[]> {
    const { stores } = await this.get<{ stores: readonly { store: StoreMeta }[] }>('/stores');
    return stores.map(({ store }) => store);
  }

  /** Reads `storage.api-version` from the status port of a store. Returns undefined if that is not possible. */
  async apiVersionOfStores(): Promise<1 | 2 | undefined> {
    try {
      const found = (await this.stores()).find((store) => store.state_name === 'Up' && store.status_address);
      if (found?.status_address === undefined) return undefined;
      const { text } = await this.requestStore(found.status_address, 'GET', '/config', STATUS_TIMEOUT_MS);
      const version = (JSON.parse(text) as { storage?: Record<string, unknown> }).storage?.['api-version'];
      return version === 1 || version === 2 ? version : undefined;
    } catch {
      return undefined;
    }
  }

  /** Tessera's PD reports its name in place of a commit, and may deny this request to a user. */
  async isTikvPd(): Promise<boolean> {
    const status = await this.get<{ readonly git_hash?: string } | undefined>('/status').catch((error: unknown) => {
      if (!(error instanceof RefusedError)) throw error;
      return undefined;
    });
    return status?.git_hash !== undefined && status.git_hash !== 'tessera';
  }

  /** Sends a request to the status port of a store. */
  requestStore(
    address: string,
    method: string,
    path: string,
    timeoutMs = timeoutOf(this.options),
  ): Promise<HttpResult> {
    return requestHttp(this.#network, address, path, { ...this.#httpOptions(), method, timeoutMs });
  }

  get<T>(path: string): Promise<T> {
    return this.#request<T>('GET', path);
  }

  put<T = string>(path: string, body: unknown): Promise<T> {
    return this.#request<T>('PUT', path, body);
  }

  post<T = string>(path: string, body?: unknown): Promise<T> {
    return this.#request<T>('POST', path, body);
  }

  delete<T = string>(path: string, body?: unknown): Promise<T> {
    return this.#request<T>('DELETE', path, body);
  }

  async #request<T>(method: string, path: string, body?: unknown): Promise<T> {
    this.#http ??= new PdHttpClient(this.#network, parseEndpoints(this.options.pd), () => this.#httpOptions());
    const target = /^\/(pd|dashboard)\//.test(path) ? path : V1 + path;
    const response = await this.#http.request(method, target, body).catch((error: unknown) => {
      const suggestsTls = error instanceof NetworkError && /ECONNRESET|CERT|VERIFY/.test(error.errno);
      if (!suggestsTls || this.options.certPath !== undefined) throw error;
      const advice = 'If the cluster uses TLS, pass --profile, or --ca-path, --cert-path and --key-path.';
      throw new TesseraError(error.code, `${error.message}\n${advice}`, { details: error.details });
    });
    return this.#read<T>(path, response);
  }

  #httpOptions(): HttpOptions {
    return { tls: tlsOptions(this.options), token: tokenOf(this.options), timeoutMs: timeoutOf(this.options) };
  }

  #read<T>(path: string, { status, text }: HttpResult): T {
    let value: unknown;
    try {
      value = text === '' ? undefined : JSON.parse(text, keepExact as Parameters<typeof JSON.parse>[1]);
    } catch {
      // This is how TiKV's PD responds to a route that it lacks. It serves its own dashboard under every other path.
      if (text === '404 page not found' || (status === 200 && path.startsWith('/dashboard/')))
        throw new RefusedError(`${path}: this command needs Tessera's PD, and the cluster has TiKV's PD`, status);
      throw new RefusedError(
        `${path}: PD returned HTTP ${status} with a body that is not JSON: ${JSON.stringify(text.slice(0, 200))}. Check that --pd names PD's client port`,
        status,
      );
    }
    if (status >= 200 && status < 300) return value as T;
    throw new RefusedError(typeof value === 'string' ? value : `${path}: PD returned HTTP ${status}`, status);
  }
}

// Every supported Node version has `JSON.rawJSON`, but TypeScript's library types do not declare it yet.
const rawJson = (JSON as unknown as { rawJSON: (text: string) => unknown }).rawJSON;

/** Preserves the digits of 64-bit integers such as member IDs, which a JavaScript number would round. */
function keepExact(_: string, value: unknown, { source = '' }: { readonly source?: string }): unknown {
  return Number.isInteger(value) && !Number.isSafeInteger(value) && /^-?\d+$/.test(source) ? rawJson(source) : value;
}

/** Runs `action` with the API that the global options describe. */
export async function withPd(
  command: Command,
  action: (api: PdApi, options: CtlOptions) => Promise<void>,
): Promise<void> {
  await using target = await openTarget(command);
  await action(new PdApi(target), target.options);
}

/** A command that uses PD's HTTP API. */
export class ApiCommand extends Command {
  /** Like `action`, but the handler first receives the API that the global options describe. */
  apiAction<Arguments extends unknown[]>(handler: (api: PdApi, ...args: Arguments) => Promise<void>): this {
    return this.action((...args) => withPd(this, (api) => handler(api, ...(args as Arguments))));
  }
}

/** Encodes `text` as one URL path segment. */
export function segment(text: string | number): string {
  return encodeURIComponent(String(text));
}
