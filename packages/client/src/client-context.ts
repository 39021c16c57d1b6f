/** The client's environment, credentials and key layout. Other packages reach them through `extension.ts` and `channels.ts`. */
import { concatBytes, EMPTY_BYTES, type KeyRange, prefixRange } from '@tessera/base';
import { keyAtBoundary, keyspacePrefix } from '@tessera/codec';
import type { Env } from '@tessera/env';
import type { Credentials } from '@tessera/grpc';

export type KeyLayout = Pick<
  ClientContext,
  'keyspaceId' | 'apiVersion' | 'prefix' | 'range' | 'withPrefix' | 'withoutPrefix' | 'keyOfBoundary'
>;

export class ClientContext {
  readonly env: Pick<Env, 'clock' | 'random' | 'network' | 'tasks' | 'log'>;
  /** The credentials for connections to stores. */
  readonly credentials: Credentials;
  /** The keyspace ID in API V2, otherwise undefined. */
  readonly keyspaceId: number | undefined;
  /** The `request_source` of requests to stores. */
  readonly requestSource: string;
  /** The client's `timeoutMs` option. */
  readonly timeoutMs: number;

  constructor(
    env: ClientContext['env'],
    credentials: Credentials,
    keyspaceId: number | undefined,
    { name, timeoutMs }: { readonly name: string; readonly timeoutMs: number },
  ) {
    this.requestSource = name;
    this.timeoutMs = timeoutMs;
    this.env = env;
    this.credentials = credentials;
    this.keyspaceId = keyspaceId;
  }

  /** The `kvrpcpb.APIVersion` of requests. Stores that run V1 with TTL also expect V1 from clients. */
  get apiVersion(): number {
    return this.keyspaceId === undefined ? 0 : 2;
  }

  /** Returns the prefix that the stores keep before each key of this client. */
  prefix(isRaw: boolean): Uint8Array {
    return this.keyspaceId === undefined ? EMPTY_BYTES : keyspacePrefix(isRaw ? 'raw' : 'txn', this.keyspaceId);
  }

  /** Returns the range of store keys that belongs to this client. */
  range(isRaw: boolean): KeyRange {
    return prefixRange(this.prefix(isRaw));
  }

  withPrefix(key: Uint8Array, isRaw: boolean): Uint8Array {
    return concatBytes(this.prefix(isRaw), key);
  }

  withoutPrefix(key: Uint8Array): Uint8Array {
    return key.subarray(this.prefix(false).length);
  }

  /** Decodes the key in a region boundary. In API V1, the boundaries of raw data are not encoded. */
  keyOfBoundary(border: Uint8Array, isRaw: boolean): Uint8Array {
    return border.length === 0 || (isRaw && this.keyspaceId === undefined) ? border : keyAtBoundary(border);
  }
}
