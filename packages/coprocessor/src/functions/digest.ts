/** MD5, SHA1, SHA2, PASSWORD, COMPRESS, UNCOMPRESS and RANDOM_BYTES. */

import { hash } from 'node:crypto';
import { constants, deflateRawSync, deflateSync, inflateSync } from 'node:zlib';
import { concatBytes } from '@tessera/base';
import type { Budget, Work } from '@tessera/datum/budget';
import type { EvalContext } from '@tessera/datum/context';
import { ErrorNumber, evaluationError, incorrectParameters, overflow, QueryError } from '@tessera/datum/eval-error';
import type { Int } from '@tessera/datum/int';
import { checkLimit, Limits } from '@tessera/datum/limits';
import { valueSink } from '@tessera/datum/value-writer';
import { SHORT_TEXT_BYTES_MAX, writeShortDigest } from '../data/short-digest.ts';
import {
  define,
  defineWithNulls,
  type FunctionDefinition,
  type FunctionTable,
  volatile,
} from '../expression/function.ts';

const SHA2 = new Map<Int, string>([
  [0, 'sha256'],
  [224, 'sha224'],
  [256, 'sha256'],
  [384, 'sha384'],
  [512, 'sha512'],
]);
const RANDOM_BYTES_MAX = 1024;
/** The compressed data is preceded by the original length as a little-endian u32. */
const HEADER_BYTES = 4;
const SPACE = 0x20;
const DOT = 0x2e;

const hashed = (algorithm: 'md5' | 'sha1'): FunctionDefinition =>
  define(['Bytes'], 'Bytes', (context, text) =>
    text.length <= SHORT_TEXT_BYTES_MAX
      ? writeShortDigest(algorithm, text, context.newValue())
      : hash(algorithm, text.view()),
  );

/** Deflating this much takes at most a few milliseconds. */
const DEFLATE_BYTES = 128 * 1024;
const ADLER_MODULUS = 65_521;

/** Produces a zlib stream (RFC 1950). A long input is compressed in chunks, each ending at a flush point. */
function* deflate(bytes: Uint8Array, budget: Budget): Work<Uint8Array> {
  budget.spend(DEFLATE_BYTES / 32);
  if (bytes.length <= DEFLATE_BYTES) return deflateSync(bytes);
  const out = valueSink(budget);
  out.raw(Uint8Array.of(0x78, 0x9c));
  let low = 1;
  let high = 0;
  for (let at = 0; at < bytes.length; at += DEFLATE_BYTES) {
    const chunk = bytes.subarray(at, at + DEFLATE_BYTES);
    const isLast = at + DEFLATE_BYTES >= bytes.length;
    out.raw(deflateRawSync(chunk, { finishFlush: isLast ? constants.Z_FINISH : constants.Z_SYNC_FLUSH }));
    for (let i = 0; i < chunk.length; i++) high += low += chunk[i] as number;
    low %= ADLER_MODULUS;
    high %= ADLER_MODULUS;
    if (budget.spend(chunk.length)) yield;
  }
  out.raw(Uint8Array.of(high >>> 8, high, low >>> 8, low));
  return out.take();
}

function* compress(bytes: Uint8Array, budget: Budget): Work<Uint8Array> {
  if (bytes.length === 0) return bytes;
  const header = Buffer.alloc(HEADER_BYTES);
  header.writeUInt32LE(bytes.length >>> 0);
  const all = concatBytes(header, yield* deflate(bytes, budget));
  // A CHAR column would strip a trailing space, so a dot is appended.
  return all.at(-1) === SPACE ? concatBytes(all, new Uint8Array([DOT])) : all;
}

function corrupted(context: EvalContext): null {
  context.warn(evaluationError(ErrorNumber.zlibDataCorrupted, 'ZLIB: Input data corrupted'));
  return null;
}

const TOO_LONG = 'ZLIB: Not enough room in the output buffer (probably, length of uncompressed data was corrupted)';

function lengthOf(bytes: Uint8Array): number {
  return Buffer.from(bytes.buffer, bytes.byteOffset, HEADER_BYTES).readUInt32LE();
}

function uncompress(context: EvalContext, bytes: Uint8Array): Uint8Array | null {
  if (bytes.length === 0) return bytes;
  if (bytes.length <= HEADER_BYTES) return corrupted(context);
  const declared = lengthOf(bytes);
  const most = Math.min(declared, Limits.valueBytes);
  // Deflate compresses by a factor of at most 1,032. A failed attempt does the work too, so it is charged first.
  const expected = Math.min(most, 1032 * bytes.length);
  context.budget.allocate(expected);
  context.budget.spend(expected);
  try {
    const text = inflateSync(bytes.subarray(HEADER_BYTES), { maxOutputLength: Math.max(1, most) });
    return text.length === 0 ? corrupted(context) : new Uint8Array(text);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_BUFFER_TOO_LARGE') return corrupted(context);
    checkLimit('valueBytes', declared);
    context.warn(evaluationError(ErrorNumber.zlibLengthCorrupted, TOO_LONG));
    return null;
  }
}

export const digestFunctions: FunctionTable = {
  MD5: hashed('md5'),
  SHA1: hashed('sha1'),
  SHA2: define(['Bytes', 'Int'], 'Bytes', (context, text, length) => {
    const algorithm = SHA2.get(length);
    if (algorithm !== undefined) return hash(algorithm, text.view());
    context.warn(incorrectParameters('sha2'));
    return null;
  }),
  Password: defineWithNulls(['Bytes'], 'Bytes', () => (context, text) => {
    context.warn(new QueryError('Warning: Deprecated syntax PASSWORD'));
    return text === null || text.length === 0 ? text : `*${hash('sha1', hash('sha1', text.view()))}`;
  }),
  Compress: define(['Bytes'], 'Bytes', ({ budget }, text) => compress(text.view(), budget)),
  Uncompress: define(['Bytes'], 'Bytes', (context, text) => uncompress(context, text.view())),
  UncompressedLength: define(['Bytes'], 'Int', (context, bytes) => {
    if (bytes.length > HEADER_BYTES) return lengthOf(bytes.view());
    if (bytes.length > 0) corrupted(context);
    return 0;
  }),
  RandomBytes: volatile(
    define(['Int'], 'Bytes', ({ config: { randomU32 } }, count) => {
      if (count < 1 || count > RANDOM_BYTES_MAX) throw overflow('length', 'random_bytes');
      return Uint8Array.from({ length: Number(count) }, () => randomU32() & 0xff);
    }),
  ),
};
