/** The placement driver (PD) client: leader discovery, calls with retries, timestamps and heartbeat streams. */
export { type Endpoint, parseEndpoint } from './endpoint.ts';
export { ifUnimplemented, PdError, SupersededPdError } from './errors.ts';
export { GcHold, logTaskHold } from './gc-hold.ts';
export { gcSafePoints, keyspaceGcStates } from './keyspace-gc.ts';
export { existingKeyspace, type KeyspaceInfo, listKeyspaces } from './keyspaces.ts';
export { type PdCallOptions, type PdClientOptions, STORE_CALLER_ID } from './options.ts';
export { PdClient } from './pd-client.ts';
export type { PdRegion } from './pd-types.ts';
export type { RegionHeartbeats } from './region-heartbeats.ts';
export type { TsoTime } from './tso-time.ts';
