/** Internal to the package: the published declarations of `store.ts` do not reference this file. */

import type { ServerTls } from '@tessera/access/tls';
import type { Logger } from '@tessera/base';
import type { Encryption } from '@tessera/encryption';
import type { DiskHealth, Env, SpacePlaceholder } from '@tessera/env';
import type { Credentials } from '@tessera/grpc';
import type { PdClient } from '@tessera/pd-client';
import type { StoreConfig } from '../config/items.ts';
import type { OnlineConfig } from '../config/online-config.ts';
import type { ClusterState } from './common/cluster-state.ts';
import type { LossRecorder } from './common/loss-recorder.ts';
import type { Observers } from './common/observers.ts';
import type { StopTime } from './common/stop-time.ts';
import type { StoreIdent } from './common/store-ident.ts';
import type { StoreOptions } from './common/store-options.ts';
import type { BackgroundMetrics } from './metrics/background-metrics.ts';
import type { MemoryGuard } from './resources/memory-guard.ts';
import type { StoreMemory } from './resources/store-memory.ts';
import type { Users } from './users/users.ts';

/** What a store has before it contacts PD. */
export interface BootOptions {
  readonly env: Env;
  readonly config: StoreConfig;
  /** Aborted when the store is closed while it starts. */
  readonly signal: AbortSignal;
  readonly log: Logger;
}

/** The state that the components of a store share while it is being assembled. */
export interface StoreContext extends BootOptions {
  /** Data is stored through `encryption.disk`, which encrypts it if encryption is configured. */
  readonly encryption: Encryption;
  readonly diskHealth: DiskHealth;
  readonly placeholder: SpacePlaceholder;
  readonly options: StoreOptions;
  readonly online: OnlineConfig;
  /** Undefined without TLS. */
  readonly certificates: ServerTls | undefined;
  /** The credentials for connections to other stores. */
  readonly credentials: Credentials;
  /** Undefined when `security.users` is off. */
  readonly users: Users | undefined;
  readonly pd: PdClient;
  /** Whether the store has started without PD, from what it has saved. */
  readonly isPdDown: boolean;
  readonly clusterState: ClusterState;
  readonly ident: StoreIdent;
  /** See `Established`. */
  readonly isRecovering: boolean;
  readonly observers: Observers;
  readonly losses: LossRecorder;
  readonly background: BackgroundMetrics;
  readonly memory: StoreMemory;
  /** Undefined if the environment cannot report the memory usage. */
  readonly memoryGuard: MemoryGuard | undefined;
  readonly parts: AsyncDisposableStack;
  readonly stopTime: StopTime;
}
