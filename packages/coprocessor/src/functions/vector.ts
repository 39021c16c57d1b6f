/** The vector functions. Distances are computed in single precision, in which the elements are stored. */
import { ITEM_UNITS, type Work } from '@tessera/datum/budget';
import type { ByteSink } from '@tessera/datum/byte-sink';
import type { EvalContext } from '@tessera/datum/context';
import { QueryError } from '@tessera/datum/eval-error';
import { plainTextOfFloat } from '@tessera/datum/real';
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

function* textOfVector(context: EvalContext, vector: Float32Array): Work<ByteSink> {
  const out = context.newValue().text('[');
  for (const [i, value] of vector.entries()) {
    out.text(i === 0 ? '' : ',').text(Number.isFinite(value) ? plainTextOfFloat(value) : String(value));
    if (context.budget.spend(8 * ITEM_UNITS)) yield;
  }
  return out.text(']');
}

export const vectorFunctions: FunctionTable = {
  VecAsTextSig: define(['VectorFloat32'], 'Bytes', textOfVector),
  VecDimsSig: define(['VectorFloat32'], 'Int', (_, vector) => vector.length),
  VecL1DistanceSig: distance((a, b) => folded(a, b, (x, y) => Math.abs(fround(x - y)))),
  VecL2DistanceSig: distance((a, b) => Math.sqrt(folded(a, b, (x, y) => fround(x - y) ** 2))),
  VecNegativeInnerProductSig: distance((a, b) => -folded(a, b, product)),
  VecCosineDistanceSig: distance(cosineDistance),
  VecL2NormSig: define(['VectorFloat32'], 'Real', (_, vector) =>
    Math.sqrt(vector.reduce((sum, value) => sum + value * value, 0)),
  ),
  CastVectorFloat32AsString: define(['VectorFloat32'], 'Bytes', textOfVector),
  CastVectorFloat32AsVectorFloat32: define(['VectorFloat32'], 'VectorFloat32', (_, vector) => vector),
};
