/** Test support: rows in memory, response decoding, and the function sweep. */
export { type MemoryRow, MemoryRows } from '../memory-rows.ts';
export { type Cell, chunkRows } from './chunk-rows.ts';
export { type EdgeCase, edgeCase } from './edge-plans.ts';
export { adversarialArguments, measure, supportedSignatures, sweptCalls } from './function-sweep.ts';
export * as plans from './plan-builder.ts';
export { type TypicalCall, TypicalTable } from './typical-calls.ts';
