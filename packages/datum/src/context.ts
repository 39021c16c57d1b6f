/** The settings that affect expression evaluation (flags, SQL mode and time zone), and the accumulated warnings. */

import type * as tipb from '@tessera/proto/tipb';
import { Budget, type Reserve } from './budget.ts';
import type { ByteSink } from './byte-sink.ts';
import { dataTruncated, divisionByZero, EvaluationError, type QueryError } from './eval-error.ts';
import { TimeZone } from './time-zone.ts';
import { valueSink } from './value-writer.ts';
import { VIEWED_BYTES_MIN } from './word-view.ts';

/** `DAGRequest.flags`. */
export const Flag = {
  ignoreTruncate: 1,
  truncateAsWarning: 1 << 1,
  padCharToFullLength: 1 << 2,
  inInsert: 1 << 3,
  inUpdateOrDelete: 1 << 4,
  inSelect: 1 << 5,
  overflowAsWarning: 1 << 6,
  dividedByZeroAsWarning: 1 << 8,
  inLoadData: 1 << 10,
} as const;

/** `DAGRequest.sql_mode`. */
export const SqlMode = {
  strictTransTables: 1 << 21,
  strictAllTables: 1 << 22,
  noZeroInDate: 1 << 23,
  noZeroDate: 1 << 24,
  invalidDates: 1 << 25,
  errorForDivisionByZero: 1 << 26,
} as const;

export interface EvalConfig {
  readonly flags: number;
  readonly sqlMode: number;
  readonly timeZone: TimeZone;
  readonly warningsMax: number;
  /** The number of fractional digits that a division adds. */
  readonly divPrecisionIncrement: number;
  /** Returns the current Unix time in milliseconds. */
  readonly nowMs: () => number;
  /** Returns a uniformly distributed integer in [0, 2^32). */
  readonly randomU32: () => number;
  /** The budget that all evaluation contexts of the request share. */
  readonly budget: Budget;
}

/** The work of creating a warning, and the memory of one that is kept. */
const WARNING_UNITS = 256;
const WARNING_BYTES = 1024;
const DEFAULT_WARNINGS_MAX = 64;
const DEFAULT_DIV_PRECISION_INCREMENT = 4;

/** Throws {@link EvaluationError} when the time zone is unknown. */
export function configOf(
  request: tipb.DAGRequest,
  { nowMs, randomU32 }: Pick<EvalConfig, 'nowMs' | 'randomU32'>,
  reserve?: Reserve,
): EvalConfig {
  const { timeZoneName = '', timeZoneOffset } = request;
  let timeZone = TimeZone.utc;
  if (timeZoneName !== '') timeZone = TimeZone.named(timeZoneName);
  else if (timeZoneOffset !== undefined) timeZone = TimeZone.offset(timeZoneOffset);
  return {
    flags: Number(BigInt.asUintN(32, BigInt(request.flags ?? 0))),
    sqlMode: Number(BigInt.asUintN(31, request.sqlMode ?? 0n)),
    timeZone,
    warningsMax: request.maxWarningCount ?? DEFAULT_WARNINGS_MAX,
    divPrecisionIncrement: request.divPrecisionIncrement ?? DEFAULT_DIV_PRECISION_INCREMENT,
    nowMs,
    randomU32,
    budget: new Budget(reserve),
  };
}

export class EvalContext {
  readonly config: EvalConfig;
  readonly budget: Budget;
  /** The first `warningsMax` warnings. {@link warningCount} counts all of them. */
  readonly warnings: QueryError[] = [];
  warningCount = 0;
  #sink: ByteSink | undefined;

  constructor(config: EvalConfig) {
    this.config = config;
    this.budget = config.budget;
  }

  /** Returns an empty sink for the result of a function. Every call returns the same one. */
  newValue(): ByteSink {
    return (this.#sink ??= valueSink(this.budget, VIEWED_BYTES_MIN)).clear();
  }

  has(flag: number): boolean {
    return (this.config.flags & flag) !== 0;
  }

  hasMode(mode: number): boolean {
    return (this.config.sqlMode & mode) !== 0;
  }

  get isStrict(): boolean {
    return this.hasMode(SqlMode.strictTransTables | SqlMode.strictAllTables);
  }

  get #isWriting(): boolean {
    return this.has(Flag.inInsert | Flag.inUpdateOrDelete);
  }

  warn(error: QueryError): void {
    this.warningCount++;
    this.budget.spend(WARNING_UNITS);
    if (this.warnings.length >= this.config.warningsMax) return;
    this.budget.hold(WARNING_BYTES + error.message.length);
    this.warnings.push(error);
  }

  /** Reports a truncated value. Depending on the statement's flags, this throws, warns, or does nothing. */
  truncated(error: QueryError = dataTruncated()): void {
    if (this.has(Flag.ignoreTruncate)) return;
    if (!this.has(Flag.truncateAsWarning)) throw error;
    this.warn(error);
  }

  overflowed(error: EvaluationError): void {
    if (!this.has(Flag.overflowAsWarning)) throw error;
    this.warn(error);
  }

  /** Reports a division by zero. If this returns, the result is NULL. */
  dividedByZero(): void {
    if (this.#isWriting) {
      if (!this.hasMode(SqlMode.errorForDivisionByZero)) return;
      if (this.isStrict && !this.has(Flag.dividedByZeroAsWarning)) throw divisionByZero();
    }
    this.warn(divisionByZero());
  }

  /** Reports an invalid date or time. If this returns, the result is NULL. Errors of other kinds are rethrown. */
  invalidTime(error: EvaluationError | QueryError): void {
    if (!(error instanceof EvaluationError) || (this.isStrict && this.#isWriting)) throw error;
    this.warn(error);
  }

  /** Whether a negative number becomes zero when it is cast to an unsigned type. */
  get clipsToZero(): boolean {
    return this.has(Flag.inInsert | Flag.inLoadData);
  }

  /**
   * Moves an executor's new warnings to this context. The executor's count is not reset, so the warnings of an early
   * batch are counted again for each later batch. TiKV reports the same counts.
   */
  collect(step: EvalContext): void {
    this.warningCount += step.warningCount;
    for (const warning of step.takeWarnings()) {
      if (this.warnings.length >= this.config.warningsMax) break;
      this.budget.hold(WARNING_BYTES + warning.message.length);
      this.warnings.push(warning);
    }
  }

  /** Removes the stored warnings and returns them. The count is unchanged. */
  takeWarnings(): QueryError[] {
    const warnings = this.warnings.splice(0);
    for (const { message } of warnings) this.budget.hold(-WARNING_BYTES - message.length);
    return warnings;
  }
}
