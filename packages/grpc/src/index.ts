/** gRPC over HTTP/2 on the socket port of env: server and client. */

export { GrpcClient } from './client.ts';
export { forgetTimeouts } from './client-call.ts';
export type { DirectReceiver, DirectScan, DirectStore, ScannedRows, WriteMemory } from './direct.ts';
export { HeldCall, UnaryReceiver } from './held-call.ts';
export { DEFAULT_BUDGET, DEFAULT_LIMITS } from './limits.ts';
export { MethodTable } from './method-table.ts';
export { PushedStream } from './pushed-stream.ts';
export { GrpcServer } from './server.ts';
export {
  releaseCopies,
  requestBytesMax,
  requestCost,
  type ServerMemory,
  serverMemory,
  WORKING_BYTES_MAX,
} from './server-memory.ts';
export * from './status.ts';
export * from './token.ts';
export type * from './types.ts';
export { UNVERSIONED_AGENT } from './user-agent.ts';
export { storeIdentity, wrongServer } from './wrong-server.ts';
