/** Reads the recorded requests, the responses of a real TiKV, and the tables that it held. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliDecompressSync } from 'node:zlib';
import { type DagOptions, openRequest, openStream, QueryError } from '@tessera/coprocessor';
import { chunkRows, MemoryRows } from '@tessera/coprocessor/testing';
import type { KeyRange } from '@tessera/proto/coprocessor';
import * as tipb from '@tessera/proto/tipb';

const FOLDER = join(import.meta.dirname, 'recordings');

/** `Request.tp`. */
export const DAG = 103;
const CHECKSUM = 105;

export interface RecordedAnswer {
  readonly data?: string;
  readonly other_error?: string;
  readonly error?: { readonly code: number; readonly text: string };
  readonly rows?: readonly unknown[];
  /** The key range that a page covers, in the notation of `ranges`. */
  readonly range?: readonly [string, string];
  readonly warnings?: readonly unknown[];
  readonly summaries?: readonly unknown[];
}

export interface Recording {
  readonly file: string;
  readonly name: string;
  readonly sigs?: readonly string[];
  /** A human-readable description of the request. */
  readonly text: string;
  readonly tp: number;
  readonly data: string;
  readonly table: number;
  readonly ranges: readonly (readonly [string, string])[];
  readonly request?: Readonly<Record<string, unknown>>;
  readonly stream?: boolean;
  /** `any` if the rows may be in any order, and `ties` if only rows with equal keys may. */
  readonly order?: string;
  /** The reason why the response varies over time. If it depends on the date, this names the date. */
  readonly unstable?: string;
  readonly answer?: RecordedAnswer;
  readonly answers?: readonly RecordedAnswer[];
}

/** Returns a response in the format of the recordings, without the readable form of its rows. */
export function recordedAnswer(tp: number, data: Uint8Array): RecordedAnswer {
  const { error, warnings = [], executionSummaries = [] } = tp === DAG ? tipb.SelectResponse.decode(data) : {};
  const shownError = ({ code = 0, msg = '' }: tipb.ErrorInit) => ({ code, text: msg });
  const summaries = executionSummaries.map((one) => ({ rows: one.numProducedRows, iterations: one.numIterations }));
  return {
    data: Buffer.from(data).toString('base64'),
    ...(error !== undefined && { error: shownError(error) }),
    ...(warnings.length > 0 && { warnings: warnings.map(shownError) }),
    ...(summaries.length > 0 && { summaries }),
  };
}

function linesOf(name: string): string[] {
  return brotliDecompressSync(readFileSync(join(FOLDER, name)))
    .toString()
    .trimEnd()
    .split('\n');
}

/** Returns every stored key-value pair in base64. */
export function readPairs(): { readonly key: string; readonly value: string }[] {
  return linesOf('tables.jsonl.br').map((line) => {
    const { key, value } = JSON.parse(line) as { key: string; value: string };
    return { key, value };
  });
}

export function readTables(): MemoryRows {
  const bytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text, 'base64'));
  return new MemoryRows(readPairs().map(({ key, value }) => ({ key: bytes(key), value: bytes(value) })));
}

export function readRecordings(): Recording[] {
  const files = readdirSync(FOLDER).filter((name) => name.endsWith('.jsonl.br') && name !== 'tables.jsonl.br');
  return files.flatMap((file) =>
    linesOf(file).map((line) => ({ ...(JSON.parse(line) as Recording), file: file.slice(0, -'.jsonl.br'.length) })),
  );
}

/** Prepends the table's prefix to each bound. A bound that begins with `=` is already a complete key. */
export function rangesOf({ table, ranges }: Pick<Recording, 'table' | 'ranges'>): KeyRange[] {
  const prefix = Buffer.alloc(9);
  prefix[0] = 0x74;
  prefix.writeBigUInt64BE(BigInt(table) ^ (1n << 63n), 1);
  const key = (text: string): Uint8Array =>
    new Uint8Array(
      text.startsWith('=') ? Buffer.from(text.slice(1), 'hex') : Buffer.concat([prefix, Buffer.from(text, 'hex')]),
    );
  return ranges.map(([start, end]) => ({ start: key(start), end: key(end) }));
}

/** Excludes cached and streaming requests, which depend on the store. */
export function isOfPackage({ stream, request }: Recording): boolean {
  return stream !== true && request?.['cache_if_match_version'] !== true;
}

export interface GivenAnswer {
  /** A `SelectResponse` in which the execution times are 0. */
  readonly data?: Uint8Array;
  readonly otherError?: string;
}

/** Returns noon of the day on which the response depends, or of an arbitrary day. */
function clockOf({ unstable = '' }: Recording): number {
  const day = /\d{4}-\d\d-\d\d/.exec(unstable)?.[0] ?? '2026-12-18';
  return Date.parse(`${day}T12:00:00Z`);
}

function optionsOf(recording: Recording, rows: MemoryRows): DagOptions {
  return {
    ranges: rangesOf(recording),
    reader: rows.reader(),
    pagingSize: Number(recording.request?.['paging_size'] ?? 0),
    ports: { nowMs: () => clockOf(recording), randomU32: () => 4, monotonicMs: () => 0 },
  };
}

const planOf = ({ data }: Recording): Uint8Array => new Uint8Array(Buffer.from(data, 'base64'));

/** Returns the messages that Tessera streams for a request. */
export function messagesOf(recording: Recording, rows: MemoryRows): { data: string; range: KeyRange | undefined }[] {
  const stream = openStream(recording.tp, planOf(recording), optionsOf(recording, rows));
  const messages: ReturnType<typeof messagesOf> = [];
  for (;;) {
    const { message, isLast } = stream.step();
    if (message !== undefined) {
      messages.push({ data: Buffer.from(message.data).toString('base64'), range: message.range });
    }
    if (isLast) return messages;
  }
}

/** Returns Tessera's response to a request. */
export function answerOf(recording: Recording, rows: MemoryRows): GivenAnswer {
  try {
    const run = openRequest(recording.tp, planOf(recording), optionsOf(recording, rows));
    for (;;) {
      const answer = run.step();
      if (answer !== undefined) return { data: answer.data };
    }
  } catch (error) {
    if (!(error instanceof QueryError)) throw error;
    return { otherError: error.message };
  }
}

/** Removes the source locations and function names that TiKV includes in errors. */
function withoutSource(text: string): string {
  return text.replace(/\[components[^\]]*\]: /g, '').replace(/^Invalid \w+ \(/, 'Invalid (');
}

function responseOf({ tp, data }: Recording): { decode(bytes: Uint8Array): object } {
  if (tp === DAG) return tipb.SelectResponse;
  if (tp === CHECKSUM) return tipb.ChecksumResponse;
  const { tp: kind } = tipb.AnalyzeReq.decode(new Uint8Array(Buffer.from(data, 'base64')));
  const isIndex = kind === tipb.AnalyzeType.TypeIndex || kind === tipb.AnalyzeType.TypeCommonHandle;
  return isIndex
    ? tipb.AnalyzeIndexResp
    : kind === tipb.AnalyzeType.TypeMixed
      ? tipb.AnalyzeMixedResp
      : tipb.AnalyzeColumnsResp;
}

/** Describes the first difference between the responses, or returns undefined if they match. */
export function differenceOf(recording: Recording, given: GivenAnswer): string | undefined {
  const { answer } = recording;
  if (answer?.data === undefined) {
    const wanted = withoutSource(answer?.other_error ?? '');
    if (given.otherError === undefined) return `succeeds, but should fail with "${wanted}"`;
    const said = withoutSource(given.otherError);
    return said.includes(wanted) || wanted.includes(said)
      ? undefined
      : `fails with "${given.otherError}" instead of "${wanted}"`;
  }
  if (given.data === undefined) return `other error: ${given.otherError}`;
  const type = responseOf(recording);
  const wanted = Object.entries(type.decode(new Uint8Array(Buffer.from(answer.data, 'base64'))));
  const got = new Map(Object.entries(type.decode(given.data)));
  for (const [field, value] of wanted) {
    const show = field === 'chunks' && recording.order !== undefined ? sortedRows : shown;
    const [a, b] = [show(value, recording), show(got.get(field), recording)];
    if (a === b) continue;
    let at = 0;
    while (a[at] === b[at]) at++;
    const from = Math.max(0, at - 40);
    return `${field} differ from ${at} on:\n  TiKV  ${a.slice(from, at + 200)}\n  ours  ${b.slice(from, at + 200)}`;
  }
  return undefined;
}

/** Sorts rows in the chunk encoding. Other encodings are compared by the frequency of each hexadecimal digit. */
function sortedRows(chunks: unknown, recording: Recording): string {
  const request = tipb.DAGRequest.decode(new Uint8Array(Buffer.from(recording.data, 'base64')));
  if (request.encodeType !== tipb.EncodeType.TypeChunk) return shown(chunks, recording);
  const rows = chunkRows(request, rangesOf(recording), chunks as tipb.Chunk[]).map((row) =>
    row.map(formatValue).join(' '),
  );
  return rows.sort().join('\n');
}

function shown(value: unknown, { order, unstable }: Recording): string {
  const text = formatValue(value);
  // For random numbers and the current time, only the length can be compared.
  if (unstable === 'differs from call to call') return text.replace(/[0-9a-f]/g, 'x');
  return order === undefined ? text : [...text].sort().join('');
}

/** The lists in sketches whose order is irrelevant. */
const SETS = new Set(['hashset', 'topN', 'samples']);

function formatValue(value: unknown): string {
  if (typeof value === 'string') return withoutSource(value);
  if (value instanceof Uint8Array) return Buffer.from(value).toString('hex');
  if (Array.isArray(value)) return `[${value.map(formatValue).join(' ')}]`;
  if (typeof value !== 'object' || value === null) return String(value);
  return `{${Object.entries(value)
    .filter(([name]) => name !== 'timeProcessedNs')
    .map(
      ([name, part]) => `${name}: ${SETS.has(name) ? (part as unknown[]).map(formatValue).sort() : formatValue(part)}`,
    )
    .join(', ')}}`;
}
