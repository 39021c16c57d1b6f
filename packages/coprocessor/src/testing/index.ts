/** For tests: rows in memory, and the columns of answers. */
export { type MemoryRow, MemoryRows } from '../memory-rows.ts';
export { type Cell, chunkRows } from './chunk-rows.ts';

export { adversarialArguments, measure, supportedSignatures, sweptCalls } from './function-sweep.ts';
