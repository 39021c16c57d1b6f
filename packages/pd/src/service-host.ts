/**
 * The interface between the core of PD and its services. The core imports no service, and no client of the stores.
 * Whenever a member becomes the leader, it passes a host to each service, which registers its tasks and hooks there.
 */

import type { Env, TlsOptions } from '@tessera/env';
import type { ConsoleExtension } from './console/extension.ts';
import type { LeaderContext } from './context.ts';
import type { ServiceGauge } from './metrics/metrics.ts';

export { keyspaceIdOf } from './cluster/keyspaces.ts';
export { parseStored } from './console/event-log.ts';
export { API, bytesOf, hexParam, keyspaceParam, numberParam } from './console/request.ts';
export type { StoreReach } from './console/store-reach.ts';
export { span } from './console/wording.ts';
export { HttpError, type RouteRequest, type Router } from './port/router.ts';

/** Runs while this member is the leader. It must start nothing expensive, and load its larger parts on first use. */
export type PdService = (host: PdServiceHost) => void;

/** The leader's state. `every` and `closing` last as long as this member is the leader. */
type LeaderState = Pick<
  LeaderContext,
  'clock' | 'every' | 'closing' | 'storage' | 'settings' | 'cluster' | 'keyspaces' | 'tso' | 'gc' | 'minResolvedTs'
>;

export interface PdServiceHost extends LeaderState {
  readonly env: Env;
  /** Returns the options with which a client connects to this cluster, with this member's credentials. */
  clientOptions(): { env: Env; pdEndpoints: string[]; tls?: TlsOptions; token?: () => string };
  /** Adds a gauge to `/metrics`. */
  addGauge(gauge: ServiceGauge): void;
  /** Adds to what the console shows. */
  extendConsole(extension: ConsoleExtension): void;
}
