/** Connects to PD, the first step of `connect`. Importing only this module loads a third of the client's code. */
import { describeError } from '@tessera/base';
import {
  AbortedError,
  ClientError,
  DeadlineExceededError,
  InvalidArgumentError,
  RegionUnavailableError,
  RequestRejectedError,
} from '@tessera/client-core/errors';
import type { Env, TlsOptions } from '@tessera/env';
import { currentToken, type Token } from '@tessera/grpc';
import { PdClient, type PdClientOptions, PdError, parseEndpoint } from '@tessera/pd-client';

export interface ConnectPdOptions {
  /** The addresses of one or more PD members, as `host:port` or `http(s)://host:port`. */
  readonly pdEndpoints: readonly string[];
  /** Enables TLS for every connection. */
  readonly tls?: TlsOptions | undefined;
  readonly token?: Token | undefined;
  readonly timeoutMs: number;
  /** The client name in PD's statistics. */
  readonly name: string;
  readonly signal?: AbortSignal | undefined;
  /** The timestamp oracle of a PD in the same process. */
  readonly directTso?: PdClientOptions['directTso'];
  readonly directTsoTime?: PdClientOptions['directTsoTime'];
}

/** Waits up to `timeoutMs` for a PD leader, and rejects with {@link ClientError}. */
export async function connectPd(
  env: Pick<Env, 'clock' | 'random' | 'network' | 'tasks' | 'log'>,
  { pdEndpoints, tls, token, timeoutMs, name, signal, directTso, directTsoTime }: ConnectPdOptions,
): Promise<PdClient> {
  if (pdEndpoints.length === 0) throw new InvalidArgumentError('pdEndpoints must not be empty');
  for (const endpoint of pdEndpoints) {
    if (typeof endpoint !== 'string' || parseEndpoint(endpoint) === undefined) {
      throw new InvalidArgumentError(`invalid PD endpoint "${endpoint}" (expected host:port or http(s)://host:port)`);
    }
    if (tls === undefined && endpoint.startsWith('https:')) {
      throw new InvalidArgumentError(`PD endpoint "${endpoint}" uses https and needs the option tls`);
    }
  }
  if (token !== undefined && !/^[\x21-\x7e]+$/.test(currentToken(token) ?? '')) {
    throw new InvalidArgumentError(
      'token must consist of printable ASCII characters without spaces or line breaks: trim it if it comes from a file',
    );
  }
  try {
    const options = { endpoints: pdEndpoints, tls, token, callerId: name, directTso, directTsoTime };
    return await PdClient.connect(env, options, { timeoutMs, signal });
  } catch (error) {
    throw connectError(error);
  }
}

export function connectError(error: unknown): ClientError {
  if (error instanceof ClientError) return error;
  const text = `cannot connect: ${describeError(error)}`;
  const options = { cause: error };
  if (!(error instanceof PdError)) return new ClientError('Client:Protocol', text, options);
  switch (error.kind) {
    case 'aborted':
      return new AbortedError(text, options);
    case 'deadline':
      return new DeadlineExceededError(text, options);
    case 'unavailable':
      return new RegionUnavailableError(text, options);
    default:
      return new RequestRejectedError(text, options);
  }
}
