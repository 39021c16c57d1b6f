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
} as const;

export class EvaluationError extends QueryError {
  override name = 'EvaluationError';
  readonly number: number;
  /** The message without the prefix "evaluation failed: ". */
  readonly reason: string;

  constructor(number: number, reason: string) {
    // A query may warn about every row, and a stack trace would cost ten times as much as the rest of the error.
    const { stackTraceLimit } = Error;
    Reflect.set(Error, 'stackTraceLimit', 0);
    super(`evaluation failed: ${reason}`, 'KV:Coprocessor:Eval');
    Reflect.set(Error, 'stackTraceLimit', stackTraceLimit);
    this.number = number;
    this.reason = shortened(reason);
  }

  get isOverflow(): boolean {
    return this.number === ErrorNumber.dataOutOfRange;
  }

  get isTruncated(): boolean {
    return this.number === ErrorNumber.truncatedWrongValue;
  }
}

export function overflow(type: string, expression: string): EvaluationError {
  return new EvaluationError(ErrorNumber.dataOutOfRange, `${type} value is out of range in '${expression}'`);
}

/** Reports a number that does not fit into its target type. */
export function constantOverflow(value: string, type: string): EvaluationError {
  return new EvaluationError(ErrorNumber.dataOutOfRange, `constant ${value} overflows ${type}`);
}

export function negativeAsUnsigned(): EvaluationError {
  const reason = "Cast to unsigned converted negative integer to it's positive complement";
  return new EvaluationError(ErrorNumber.unknown, reason);
}

export function signedOverflow(): EvaluationError {
  const reason = "Cast to signed converted positive out-of-range integer to it's negative complement";
  return new EvaluationError(ErrorNumber.unknown, reason);
}

/** Reports a type whose scale exceeds its precision. */
export function mBiggerThanD(): EvaluationError {
  const reason = "For float(M,D), double(M,D) or decimal(M,D), M must be >= D (column ').";
  return new EvaluationError(ErrorNumber.mBiggerThanD, reason);
}

export function truncatedWrongValue(type: string, value: string): EvaluationError {
  return new EvaluationError(ErrorNumber.truncatedWrongValue, `Truncated incorrect ${type} value: '${value}'`);
}

export function dataTruncated(): EvaluationError {
  return new EvaluationError(ErrorNumber.dataTruncated, 'Data Truncated');
}

export function divisionByZero(): EvaluationError {
  return new EvaluationError(ErrorNumber.divisionByZero, 'Division by 0');
}

export function incorrectDatetime(value: string): EvaluationError {
  return new EvaluationError(ErrorNumber.truncatedWrongValue, `Incorrect datetime value: '${value}'`);
}

export function invalidTimeFormat(value: string): EvaluationError {
  return new EvaluationError(ErrorNumber.truncatedWrongValue, `invalid time format: '${value}'`);
}

export function datetimeFunctionOverflow(): EvaluationError {
  return new EvaluationError(ErrorNumber.datetimeFunctionOverflow, 'Datetime function field overflow');
}

export function dataTooLong(reason = 'Data Too Long'): EvaluationError {
  return new EvaluationError(ErrorNumber.dataTooLong, reason);
}

export function incorrectParameters(name: string): EvaluationError {
  return new EvaluationError(
    ErrorNumber.incorrectParameters,
    `Incorrect parameters in the call to native function '${name}'`,
  );
}

/** Reports bytes that are not a valid encoding of their type. */
export function invalidData(what: string): QueryError {
  return new QueryError(`invalid data type: ${what}`, 'KV:Coprocessor:InvalidDataType');
}
