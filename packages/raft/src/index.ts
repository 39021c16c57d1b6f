/** The public API of the package. */
export { type AnyConfChange, asConfChangeV2, decodeConfChange } from './conf-change-codec.ts';
export { applyChange, type Configuration, fromConfState, isJoint, isVoter } from './confchange.ts';
export { hasQuorumWithout } from './lost-members.ts';
export { MemoryStorage } from './memory-storage.ts';
export { Raft } from './raft.ts';
export type { PeerStatus } from './status.ts';
export type { RaftStorage, Unavailable } from './storage.ts';
export * from './types.ts';
export { isPrivateState } from './types.ts';
