/** The coprocessor, which runs pushed-down query plans over the rows of a region. */
export type { DagOptions } from './dag.ts';
export type { StreamStep } from './dag-stream.ts';
export { EvaluationError, QueryError } from './eval-error.ts';
export type { KeyRange, RowReader } from './executors/range-scanner.ts';
export { LimitError } from './limits.ts';
export { type MemoryRow, MemoryRows } from './memory-rows.ts';
export { type CoprocessorAnswer, type CoprocessorRun, openRequest, openStream, RequestType } from './request.ts';
