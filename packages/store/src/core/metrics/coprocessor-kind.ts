/**
 * Classifies a coprocessor request for the `req` label, as TiKV's `src/coprocessor/endpoint.rs` does. Only one field is
 * read, so that a request that fails before its plan is decoded has a label too.
 */
import { DecodeError, Reader } from '@tessera/proto';

export const COPROCESSOR_KINDS = [
  'select',
  'index',
  'analyze_table',
  'analyze_index',
  'analyze_full_sampling',
  'checksum_table',
  'checksum_index',
] as const;
type Kind = (typeof COPROCESSOR_KINDS)[number];

/** The values of `coprocessor.Request.tp`, other than that of a plan. */
const ANALYZE = 104;
const CHECKSUM = 105;
/** The kinds by `tipb.AnalyzeType`. */
const ANALYSES: readonly Kind[] = [
  'analyze_index',
  'analyze_table',
  'analyze_index',
  'analyze_index',
  'analyze_table',
  'analyze_full_sampling',
];
/** The protobuf tags of `DAGRequest.executors`, of `tp` in an executor or an `AnalyzeReq`, and of `scan_on`. */
const EXECUTORS = (2 << 3) | 2;
const TYPE = 1 << 3;
const SCAN_ON = 2 << 3;

/** A malformed request counts as `select`. */
export function coprocessorKind({ tp, data }: { readonly tp: number; readonly data: Uint8Array }): Kind {
  const reader = new Reader(data);
  try {
    if (tp === ANALYZE) return ANALYSES[numberOf(reader, TYPE)] ?? 'analyze_table';
    if (tp === CHECKSUM) return numberOf(reader, SCAN_ON) === 0 ? 'checksum_table' : 'checksum_index';
    if (!seek(reader, EXECUTORS)) return 'select';
    reader.enter();
    return numberOf(reader, TYPE) === 0 ? 'select' : 'index';
  } catch (error) {
    if (error instanceof DecodeError) return 'select';
    throw error;
  }
}

function numberOf(reader: Reader, tag: number): number {
  return seek(reader, tag) ? reader.int32() : 0;
}

function seek(reader: Reader, wanted: number): boolean {
  while (reader.position < reader.limit) {
    const tag = reader.tag();
    if (tag === wanted) return true;
    reader.skip(tag);
  }
  return false;
}
