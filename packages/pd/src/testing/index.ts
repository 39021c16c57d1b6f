/** Helpers for tests and simulators outside this package. */

export { View } from '../schedule/view.ts';
export { Journal } from '../state/journal.ts';
export { type HeartbeatSink, openHeartbeats } from './heartbeats.ts';
export { ModelCluster } from './model-cluster.ts';
