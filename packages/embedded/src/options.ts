/** The options and the error class of `openEmbedded`. */
import type { Logger } from '@tessera/base';
import type { ConnectOptions } from '@tessera/client';
import type { Env } from '@tessera/env';
import type { ConsoleOptions } from './console-server.ts';

/** Options of {@link openEmbedded}. With API V2, `keyspace` is created when it is first opened. */
export interface EmbeddedOptions
  extends Pick<ConnectOptions, 'timeoutMs' | 'maxInFlight' | 'maxGcHoldMs' | 'keyspace' | 'signal'> {
  /**
   * With false, any number of handles and processes on this machine can open the directory at once. The first one runs
   * the database, and another one takes over when it closes or dies. Default: true.
   */
  readonly exclusive?: boolean;
  /**
   * Runs the database in this handle only while no handle without this option is open, and hands it over when one
   * opens. Use it in a process that may block its event loop. It needs `exclusive: false`. Default: false.
   */
  readonly preferAttached?: boolean;
  /** @internal Set by commands, which must never restart the servers of an application with their own `storeConfig`. */
  readonly keepsOwner?: boolean;
  /**
   * The API version. Default: the version recorded in the directory, or 1 for a new directory. It cannot be changed
   * once the database contains data.
   */
  readonly apiVersion?: 1 | 2;
  /**
   * Allows raw values to expire (`storage.enable-ttl`). With API V1 this disables transactions, as in TiKV; API V2
   * always has TTL. Like `apiVersion`, it is recorded in the directory.
   */
  readonly enableTtl?: boolean;
  /**
   * How long old MVCC versions remain readable, at least 10 minutes. Older versions are garbage-collected
   * automatically. In a shared directory, the longest time that an open handle requests applies. If none requests
   * one, all versions are kept until `gc` is called. The directory records the value that was passed last, and keeps at
   * least that much history for programs that use `open()` without the option.
   */
  readonly keepVersionsMs?: number;
  /** @internal With false, `keepVersionsMs` is not the application's choice, and the directory does not record it. */
  readonly recordsRetention?: boolean;
  /** Keys of the store's configuration file, such as `storage.block-cache.capacity`. */
  readonly storeConfig?: Readonly<Record<string, unknown>>;
  /**
   * Serves the web console until the database is closed. `true` means 127.0.0.1:2389, and prints the URL. Default: false.
   */
  readonly console?: boolean | ConsoleOptions;
  /** Called when the store stops because of a fatal error, such as a failed fsync. The database is then closed. */
  readonly onFailure?: (error: Error) => void;
  /** @internal Receives the errors of background work that is tried again later. Default: they are logged. */
  readonly onError?: (error: unknown) => void;
  /** Receives the log of the placement driver and the store. Default: nothing is logged. */
  readonly log?: Logger;
  /** Replaces Node's clock, disk and threads, for tests. */
  readonly env?: Env;
  /**
   * With 'grpc', the client sends every request over the in-memory network, as it would to a cluster. Tests use this to
   * compare the two transports. Default: the environment variable `TESSERA_TEST_TRANSPORT`, or 'direct'.
   *
   * @internal
   */
  readonly transport?: 'direct' | 'grpc';
}
