/** Options that the caller passes to a store in addition to its configuration. */
import type { Logger } from '@tessera/base';
import type { KvEngine } from '@tessera/engine';
import type { PdClient } from '@tessera/pd-client';
import type { ConfigKey } from '../../config/items.ts';

export interface StoreOptions {
  /** Defaults to the LSM engine in the data directory. The caller must close an engine that it supplies. */
  readonly engine?: KvEngine;
  /** By default the store creates its own PD client. The caller must close a client that it supplies. */
  readonly pdClient?: PdClient;
  /** The file to which POST /config persists changes. */
  readonly configPath?: string;
  /** Saves changes in that file. The default edits it directly, which is safe only if no other store shares it. */
  readonly saveConfig?: (values: ReadonlyMap<ConfigKey, unknown>) => Promise<void>;
  /** The keys for which the caller overrides that file. POST /config warns that a change of them will not last. */
  readonly overriddenKeys?: readonly string[];
  /** Applies `log.level`. Defaults to setting the level of the logger in `env`, if that logger supports it. */
  readonly setLogLevel?: (level: string) => void;
  /** Whether to export process_* and Node.js metrics. Defaults to true. */
  readonly processMetrics?: boolean;
  /** Receives one line per slow request (`slow-log-file`). Defaults to the main log. */
  readonly slowLog?: Logger;
  /**
   * Present for the store of an embedded database, in which no key belongs to TiDB. `onHiddenV1Data` is called during
   * the start if the store runs API V2 and contains keys that were written with API V1. Without
   * `hasConsole`, the store does not report its load to PD.
   */
  readonly embedded?: { readonly onHiddenV1Data: () => void; readonly hasConsole?: boolean };
  /** If the data is beyond repair, moves it aside and gets it again from the other stores. */
  readonly replace?: boolean;
  /** Moves even short coprocessor requests to reader threads, so that tests with little data reach them. */
  readonly prefersReaders?: boolean;
  readonly gitHash?: string;
  /** Returns the cumulative CPU time of the store's thread, which is reported to PD. */
  readonly cpuSeconds?: () => number;
  /** Cancels a startup that is waiting for PD. */
  readonly signal?: AbortSignal;
}
