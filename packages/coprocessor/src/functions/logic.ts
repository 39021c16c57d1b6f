/** AND, OR and XOR in three-valued logic. */
import { NULL, type Vector } from '../columns/vector.ts';
import { defineWithNulls, type FunctionDefinition, type FunctionTable, withKernel } from '../expression/function.ts';

type Truth = boolean | null;

const truthAt = ({ states, numbers }: Vector, at: number): Truth => (states[at] === NULL ? null : numbers[at] !== 0);
const truthOf = (value: bigint | null): Truth => (value === null ? null : value !== 0n);

function operator(run: (a: Truth, b: Truth) => Truth): FunctionDefinition {
  return withKernel(
    defineWithNulls(['Int', 'Int'], 'Int', (_, a, b) => {
      const result = run(truthOf(a), truthOf(b));
      return result === null ? null : BigInt(result);
    }),
    () => (out, row, a, i, b, j) => {
      const result = run(truthAt(a, i), truthAt(b, j));
      return result === null ? out.setNull(row) : out.setTruth(row, result);
    },
  );
}

export const logicFunctions: FunctionTable = {
  LogicalAnd: operator((a, b) => (a === false || b === false ? false : a && b)),
  LogicalOr: operator((a, b) => (a === true || b === true ? true : a === null ? null : b)),
  LogicalXor: operator((a, b) => (a === null || b === null ? null : a !== b)),
};
