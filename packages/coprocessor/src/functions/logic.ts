/** AND, OR and XOR in three-valued logic. */
import { defineWithNulls, type FunctionTable } from '../expression/function.ts';

export const logicFunctions: FunctionTable = {
  LogicalAnd: defineWithNulls(['Int', 'Int'], 'Int', (_, a, b) => {
    if (a === 0n || b === 0n) return 0n;
    return a === null || b === null ? null : 1n;
  }),
  LogicalOr: defineWithNulls(['Int', 'Int'], 'Int', (_, a, b) => {
    if ((a !== null && a !== 0n) || (b !== null && b !== 0n)) return 1n;
    return a === null || b === null ? null : 0n;
  }),
  LogicalXor: defineWithNulls(['Int', 'Int'], 'Int', (_, a, b) => {
    if (a === null || b === null) return null;
    return (a !== 0n) !== (b !== 0n) ? 1n : 0n;
  }),
};
