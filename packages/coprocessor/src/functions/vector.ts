/** The vector functions. Distances are computed in single precision, in which the elements are stored. */
import { type Budget, ITEM_UNITS, type Work } from '@tessera/datum/budget';
import { QueryError } from '@tessera/datum/eval-error';
import { ValueWriter } from '@tessera/datum/value-writer';
import { define, type FunctionDefinition, type FunctionTable } from '../expression/function.ts';

const { fround } = Math;

/** Sums `part` over each pair of elements. */
function folded(a: Float32Array, b: Float32Array, part: (x: number, y: number) => number): number {
  if (a.length !== b.length) throw new QueryError(`vectors have different dimensions: ${a.length} and ${b.length}`);
  let sum = 0;
  for (let i = 0; i < a.length; i++) sum = fround(sum + fround(part(a[i] as number, b[i] as number)));
  return sum;
}

const product = (x: number, y: number): number => x * y;

/** Returns NULL if a vector is zero. */
function cosineDistance(a: Float32Array, b: Float32Array): number | null {
  const similarity = folded(a, b, product) / Math.sqrt(folded(a, a, product) * folded(b, b, product));
  return Number.isNaN(similarity) ? null : 1 - Math.min(1, Math.max(-1, similarity));
}

const distance = (of: (a: Float32Array, b: Float32Array) => number | null): FunctionDefinition =>
  define(['VectorFloat32', 'VectorFloat32'], 'Real', (_, a, b) => of(a, b));

/** Returns the shortest representation that identifies a single-precision number. */
function textOfSingle(value: number): string {
  for (let digits = 1; digits <= 9; digits++) {
    const short = Number(value.toPrecision(digits));
    if (fround(short) === value) return plainDigits(short);
  }
  return plainDigits(value);
}

/** Formats a number without an exponent. */
function plainDigits(value: number): string {
  const text = String(value);
  if (!text.includes('e')) return Object.is(value, -0) ? '-0' : text;
  const [digits = '', exponent = '0'] = text.replace('-', '').split('e');
  const [whole = '', part = ''] = digits.split('.');
  const shift = Number(exponent) * (text.includes('e-') ? -1 : 1) * (exponent.startsWith('-') ? -1 : 1);
  const sign = value < 0 ? '-' : '';
  if (shift < 0) return `${sign}0.${'0'.repeat(-shift - 1)}${whole}${part}`;
  return `${sign}${whole}${part.padEnd(shift, '0')}`;
}

function* textOfVector(vector: Float32Array, budget: Budget): Work<Uint8Array> {
  const out = new ValueWriter(budget);
  out.text('[');
  for (const [i, value] of vector.entries()) {
    out.text((i === 0 ? '' : ',') + textOfSingle(value));
    if (budget.spend(8 * ITEM_UNITS)) yield;
  }
  out.text(']');
  return out.take();
}

export const vectorFunctions: FunctionTable = {
  VecAsTextSig: define(['VectorFloat32'], 'Bytes', ({ budget }, vector) => textOfVector(vector, budget)),
  VecDimsSig: define(['VectorFloat32'], 'Int', (_, vector) => BigInt(vector.length)),
  VecL1DistanceSig: distance((a, b) => folded(a, b, (x, y) => Math.abs(fround(x - y)))),
  VecL2DistanceSig: distance((a, b) => Math.sqrt(folded(a, b, (x, y) => fround(x - y) ** 2))),
  VecNegativeInnerProductSig: distance((a, b) => -folded(a, b, product)),
  VecCosineDistanceSig: distance(cosineDistance),
  VecL2NormSig: define(['VectorFloat32'], 'Real', (_, vector) =>
    Math.sqrt(vector.reduce((sum, value) => sum + value * value, 0)),
  ),
  CastVectorFloat32AsString: define(['VectorFloat32'], 'Bytes', ({ budget }, vector) => textOfVector(vector, budget)),
  CastVectorFloat32AsVectorFloat32: define(['VectorFloat32'], 'VectorFloat32', (_, vector) => vector),
};
