/** What the commands of `@tessera/switchover` share with the successors: PD's stored format, and the copy of an etcd. */
export { formatBarrier, GC_WORKER, parseBarrier } from '../cluster/gc-records.ts';
export { readClusterId } from '../cluster/identity.ts';
export { CONFIG, configJson, defaultPdConfig, sharesUrl } from '../config/config.ts';
export { CLUSTER_ID_KEY, Keys } from '../state/keys.ts';
export { nextKeyspaceId } from '../state/keyspace-ids.ts';
export type { PdState } from '../state/pd-state.ts';
export { readHex, readU64, u64Bytes } from '../state/stored-values.ts';
export { type Connect, NOT_CARRIED, TakeoverError } from './common.ts';
export { keysOf, ownPart, SHARED_KEYS } from './convert.ts';
export { DERIVED_SETTINGS, isSameSetting, sectionsOf, type TikvConfig } from './convert-settings.ts';
export { CALL, copyEtcd, isAtRevision, isTesseraPd, liveKeys, putOf, readHeader, readKey } from './etcd-copy.ts';
