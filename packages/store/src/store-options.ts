/** What a program gives to a store beside its configuration. */
import type { Logger } from '@tessera/base';
import type { KvEngine } from '@tessera/engine';
import type { PdClient } from '@tessera/pd-client';

export interface StoreOptions {
  /** Default: the LSM engine in the data directory. A given one is the caller's to close. */
  readonly engine?: KvEngine;
  /** Default: a client of its own. A given one is the caller's to close. */
  readonly pdClient?: PdClient;
  /** Where POST /config keeps changes. */
  readonly configPath?: string;
  /** Obeys `log.level`. Default: that of the logger in `env`, where it has one. */
  readonly setLogLevel?: (level: string) => void;
  /** Show process_* and Node's metrics too. Default true. */
  readonly processMetrics?: boolean;
  /** Gets a line for each slow request (`slow-log-file`). Default: the log. */
  readonly slowLog?: Logger;
  /**
   * Present for the store of an embedded database, in which no key belongs to TiDB. `onHiddenV1Data` is called during
   * the start if the store runs API V2 and contains keys that were written with API V1.
   */
  readonly embedded?: { readonly onHiddenV1Data: () => void };
  readonly gitHash?: string;
  /** Processor time of the store's thread so far; PD is told of it. */
  readonly cpuSeconds?: () => number;
  /** Aborting gives up a start that waits for PD. */
  readonly signal?: AbortSignal;
}
