/** The coprocessor, which runs pushed-down query plans over the rows of a region. */

export { EvaluationError, QueryError } from '@tessera/datum/eval-error';
export { LimitError } from '@tessera/datum/limits';
export type { DagOptions } from './dag.ts';
export type { StreamStep } from './dag-stream.ts';
export type { RowReader } from './executors/range-scanner.ts';
export { type MemoryRow, MemoryRows } from './memory-rows.ts';
export {
  type CoprocessorResult,
  type CoprocessorRun,
  countResponse,
  fallbackTsOf,
  openRequest,
  openStream,
  RequestType,
} from './request.ts';
