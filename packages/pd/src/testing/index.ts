/** Helpers for tests and simulators outside this package. */

export { unixDate } from '../placement/unix-date.ts';
export { addressOf } from '../port/client-port.ts';
export { View } from '../schedule/view.ts';
export { Journal } from '../state/journal.ts';
export { createPd } from './create-pd.ts';
export { type HeartbeatSink, openHeartbeats } from './heartbeats.ts';
export { LargeCluster } from './large-cluster.ts';
export { Machine } from './machine.ts';
export { ModelCluster } from './model-cluster.ts';
export { type LightRegion, ModelRegions, placement } from './model-regions.ts';
export { TikvPdModel } from './tikv-pd-model.ts';
export { Trio } from './trio.ts';
