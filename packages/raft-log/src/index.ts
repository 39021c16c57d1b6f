/** The public API of the package. */
export { RaftLogError } from './format.ts';
export { type InspectedRaftLog, inspectRaftLog } from './inspect.ts';
export { type LogEntry, PSEUDO_REGION_BASE } from './items.ts';
export type { RaftLogOptions } from './options.ts';
export { type OldEntries, RaftLog } from './raft-log.ts';
