/**
 * Query errors. An {@link EvaluationError} has a MySQL error number. It is returned inside a normal response, or
 * becomes a warning. Any other {@link QueryError} means that the request or the data is invalid.
 */
import { TesseraError } from '@tessera/base';

/** Messages quote the offending value, which may be megabytes long. */
const MESSAGE_LENGTH_MAX = 2048;

/** The result is a copy, because a substring would keep the whole original string alive. */
function shortened(message: string): string {
  return message.length <= MESSAGE_LENGTH_MAX ? message : `${Buffer.from(message.slice(0, MESSAGE_LENGTH_MAX))}...`;
}

export class QueryError extends TesseraError {
  override name = 'QueryError';

  constructor(message: string, code = 'KV:Coprocessor:Request') {
    super(code, shortened(message));
  }
}

/** MySQL's error numbers. */
export const ErrorNumber = {
  unknown: 1105,
  regexp: 1139,
  zlibLengthCorrupted: 1258,
  zlibDataCorrupted: 1259,
  dataTruncated: 1265,
  truncatedWrongValue: 1292,
  unknownTimeZone: 1298,
  divisionByZero: 1365,
  dataTooLong: 1406,
  mBiggerThanD: 1427,
  datetimeFunctionOverflow: 1441,
  incorrectParameters: 1583,
  dataOutOfRange: 1690,
  cannotConvertString: 3854,
  maxKeysReadExceeded: 8274,
} as const;

/** Create it with {@link evaluationError}. */
export abstract class EvaluationError extends QueryError {
  declare readonly number: number;
  /** The message without the prefix "evaluation failed: ". */
  declare readonly reason: string;

  get isOverflow(): boolean {
    return this.number === ErrorNumber.dataOutOfRange;
  }

  get isTruncated(): boolean {
    return this.number === ErrorNumber.truncatedWrongValue;
  }
}

const NO_DETAILS = {};

/** A query may warn about every row. The constructor of `Error` would cost more than the row, even without a stack trace. */
export function evaluationError(number: number, reason: string): EvaluationError {
  const error = Object.create(EvaluationError.prototype);
  error.name = 'EvaluationError';
  error.code = 'KV:Coprocessor:Eval';
  error.details = NO_DETAILS;
  error.message = shortened(`evaluation failed: ${reason}`);
  error.number = number;
  error.reason = shortened(reason);
  return error;
}

export function overflow(type: string, expression: string): EvaluationError {
  return evaluationError(ErrorNumber.dataOutOfRange, `${type} value is out of range in '${expression}'`);
}

/** Reports a number that does not fit into its target type. */
export function constantOverflow(value: string, type: string): EvaluationError {
  return evaluationError(ErrorNumber.dataOutOfRange, `constant ${value} overflows ${type}`);
}

export function negativeAsUnsigned(): EvaluationError {
  const reason = "Cast to unsigned converted negative integer to it's positive complement";
  return evaluationError(ErrorNumber.unknown, reason);
}

export function signedOverflow(): EvaluationError {
  const reason = "Cast to signed converted positive out-of-range integer to it's negative complement";
  return evaluationError(ErrorNumber.unknown, reason);
}

/** Reports a type whose scale exceeds its precision. */
export function mBiggerThanD(): EvaluationError {
  const reason = "For float(M,D), double(M,D) or decimal(M,D), M must be >= D (column ').";
  return evaluationError(ErrorNumber.mBiggerThanD, reason);
}

export function truncatedWrongValue(type: string, value: string): EvaluationError {
  return evaluationError(ErrorNumber.truncatedWrongValue, `Truncated incorrect ${type} value: '${value}'`);
}

/** Ordinary queries cause these two for every row, so each is created once. */
const DATA_TRUNCATED = evaluationError(ErrorNumber.dataTruncated, 'Data Truncated');
const DIVISION_BY_ZERO = evaluationError(ErrorNumber.divisionByZero, 'Division by 0');

export const dataTruncated = (): EvaluationError => DATA_TRUNCATED;
export const divisionByZero = (): EvaluationError => DIVISION_BY_ZERO;

export function incorrectDatetime(value: string): EvaluationError {
  return evaluationError(ErrorNumber.truncatedWrongValue, `Incorrect datetime value: '${value}'`);
}

export function invalidTimeFormat(value: string): EvaluationError {
  return evaluationError(ErrorNumber.truncatedWrongValue, `invalid time format: '${value}'`);
}

export function datetimeFunctionOverflow(): EvaluationError {
  return evaluationError(ErrorNumber.datetimeFunctionOverflow, 'Datetime function field overflow');
}

export function dataTooLong(reason = 'Data Too Long'): EvaluationError {
  return evaluationError(ErrorNumber.dataTooLong, reason);
}

export function incorrectParameters(name: string): EvaluationError {
  return evaluationError(
    ErrorNumber.incorrectParameters,
    `Incorrect parameters in the call to native function '${name}'`,
  );
}

/** Reports bytes that are not a valid encoding of their type. */
export function invalidData(what: string): QueryError {
  return new QueryError(`invalid data type: ${what}`, 'KV:Coprocessor:InvalidDataType');
}
