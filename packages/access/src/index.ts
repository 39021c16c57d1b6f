/** Authentication and authorization for stores and PD. */
export { Access } from './access.ts';
export { type Grant, grantsFor, mayWrite, type Who } from './decision.ts';
export { GrpcGate, type Guard } from './grpc-gate.ts';
export { PD_RULES, storeRules } from './grpc-rules.ts';
export { HttpGate, type HttpUser, readablePrefixes } from './http-gate.ts';
export { PD_ROUTES, STORE_ROUTES } from './http-rules.ts';
export type { Screen, Verdict } from './screen.ts';
export * from './users.ts';
