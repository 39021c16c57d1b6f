/** Helpers for tests and simulators outside this package. */

export { View } from '../schedule/view.ts';
export { Journal } from '../state/journal.ts';
export { type HeartbeatSink, openHeartbeats } from './heartbeats.ts';
export { LargeCluster } from './large-cluster.ts';
export { ModelCluster } from './model-cluster.ts';
export { type LightRegion, ModelRegions, placement } from './model-regions.ts';
export { Trio } from './trio.ts';
