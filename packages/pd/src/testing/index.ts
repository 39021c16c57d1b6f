/** Helpers for tests and simulators outside this package. */

export { type HeartbeatSink, openHeartbeats } from './heartbeats.ts';
export { ModelCluster } from './model-cluster.ts';
