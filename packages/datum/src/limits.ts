/**
 * Fixed limits of a coprocessor request. They bound the operations that cannot yield: decoding and building a plan,
 * compiling a pattern, and one linear pass over one value. `budget.ts` covers everything else.
 */
import { QueryError } from './eval-error.ts';

export const Limits = {
  /** Size of an encoded plan. An IN list of 100,000 integers takes about 4 MB. */
  planBytes: 16 * 2 ** 20,
  /** Nested messages and entries of repeated fields in a plan. An expression node and its type are two. */
  planElements: 300_000,
  /** Executors in a plan. SQL planners push down fewer than ten. */
  executors: 64,

  /** Columns that a scan reads or a response contains. A MySQL table has at most 4,096. */
  columns: 5000,
  /** Size of a computed value or a collation sort key. HEX() of the longest result of SPACE() just fits. */
  valueBytes: 32 * 2 ** 20,
  /** Size of a string whose sort key is built from collation weights. This is the default size limit of a write. */
  collatedBytes: 8 * 2 ** 20,
  /** Total size of the arguments of one function call for one row. */
  argumentBytes: 128 * 2 ** 20,
  /** Nesting depth of JSON text. The binary form copies a value once for each level that encloses it. */
  jsonTextDepth: 5000,
  /** Nesting depth to which a function descends into binary JSON. */
  jsonDepth: 100_000,
  /** Array elements that one comparison of two different JSON values visits. */
  jsonCompareElements: 250_000,
  jsonPathBytes: 2 ** 18,
  /** Dimensions of a vector. TiDB's vector type has at most 16,383. */
  vectorDimensions: 2 ** 18,
  regexpBytes: 16 * 2 ** 10,
  /** Size of a regular expression after its counted repetitions have been expanded. */
  regexpSize: 50_000,
  /** Histogram buckets, top-N values and Flajolet-Martin sketch entries of an ANALYZE request. */
  analyzeEntries: 100_000,
  /** Counters in all count-min sketches of an ANALYZE request. 2,048 x 5 counters for each of 1,017 columns fit. */
  analyzeCounters: 12_000_000,
  /** Rows of a count-min sketch. */
  analyzeSketchDepth: 1024,
} as const;

/** The protobuf decoder checks `planElements` and has its own message. */
type LimitName = Exclude<keyof typeof Limits, 'planElements'>;

const DESCRIPTIONS: Readonly<Record<LimitName, readonly [subject: string, remedy: string]>> = {
  planBytes: ['plan size in bytes', 'split the query'],
  executors: ['number of executors in a plan', 'simplify the plan'],

  columns: ['number of columns', 'request fewer columns'],
  valueBytes: ['size of a computed value in bytes', 'compute the value in the application'],
  collatedBytes: ['size of a string in bytes for this collation', 'compare a prefix, or use a binary collation'],
  argumentBytes: ['size of the arguments of a function in bytes', 'pass fewer or shorter arguments'],
  jsonTextDepth: ['nesting depth of JSON text', 'flatten the document'],
  jsonDepth: ['nesting depth of a JSON value', 'flatten the document'],
  jsonCompareElements: ['number of equal leading elements in a JSON comparison', 'compare parts of the arrays'],
  jsonPathBytes: ['JSON path size in bytes', 'shorten the path'],
  vectorDimensions: ['number of vector dimensions', 'use a shorter vector'],
  regexpBytes: ['regular expression size in bytes', 'shorten the pattern'],
  regexpSize: ['expanded size of a regular expression', 'use fewer repetitions or character classes'],
  analyzeEntries: ['number of ANALYZE buckets, top-N values or sketch entries', 'request fewer'],
  analyzeCounters: ['total number of ANALYZE sketch entries', 'request smaller sketches or fewer columns'],
  analyzeSketchDepth: ['count-min sketch depth', 'reduce the depth'],
};

/** A request exceeds a limit. Retrying does not help, so the store responds with `other_error`. */
export class LimitError extends QueryError {
  override name = 'LimitError';
}

/** Throws {@link LimitError} if `value` exceeds the named limit. */
export function checkLimit(name: LimitName, value: number): void {
  if (value <= Limits[name]) return;
  const [subject, remedy] = DESCRIPTIONS[name];
  throw new LimitError(
    `coprocessor limit exceeded: the ${subject} is ${value}, and the maximum is ${Limits[name]}; ${remedy}`,
  );
}
