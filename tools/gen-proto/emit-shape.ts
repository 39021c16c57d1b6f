/** Emits `shapeOf`, which lets `checkBudget` count the elements of an encoded message without decoding it. */
import type { Property } from './emit-parts.ts';
import { type FieldPlan, typeReference } from './fields.ts';

const LISTS = { 0: "'varints'", 1: "'fixed64s'", 2: "'list'", 5: "'fixed32s'" } as const;

export function emitShape(properties: readonly Property[], pkg: string, out: string[]): void {
  const cases = properties
    .flatMap((property) => (property.kind === 'oneof' ? property.plans : [property.plan]))
    .flatMap((plan) => {
      const shape = shapeOf(plan, pkg);
      return shape === undefined ? [] : [`      case ${plan.number}: return ${shape};`];
    });
  if (cases.length === 0) {
    out.push('', '  static shapeOf(): FieldShape { return undefined; }');
    return;
  }
  out.push('', '  static shapeOf(n: number): FieldShape {', '    switch (n) {', ...cases);
  out.push('      default: return undefined;', '    }', '  }');
}

function shapeOf({ element, shape }: FieldPlan, pkg: string): string | undefined {
  const message = element.kind === 'message' ? typeReference(element.target, pkg) : undefined;
  if (shape === 'map') {
    // An entry of a map is a message whose field 2 is the value.
    const value = message === undefined ? '' : `, shapeOf: (n) => (n === 2 ? ${message} : undefined)`;
    return `{ typeName: 'map entry'${value} }`;
  }
  if (element.kind === 'message') return message;
  return shape === 'repeated' ? LISTS[element.scalar.wireType] : undefined;
}
