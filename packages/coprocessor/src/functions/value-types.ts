/** The types of polymorphic functions, indexed by the name that appears in their signatures. */
import type { EvalType } from '@tessera/datum/field-type';

export const VALUE_TYPES = {
  Int: 'Int',
  Real: 'Real',
  Decimal: 'Decimal',
  String: 'Bytes',
  Time: 'DateTime',
  Duration: 'Duration',
  Json: 'Json',
  VectorFloat32: 'VectorFloat32',
} as const satisfies Readonly<Record<string, EvalType>>;

export type ValueTypeName = keyof typeof VALUE_TYPES;

/** Calls `make` for each type. By default vectors are excluded, because few functions accept them. */
export function forTypes<T>(
  make: (type: EvalType, name: ValueTypeName) => Readonly<Record<string, T>>,
  names: readonly ValueTypeName[] = ['Int', 'Real', 'Decimal', 'String', 'Time', 'Duration', 'Json'],
): Readonly<Record<string, T>> {
  return Object.assign({}, ...names.map((name) => make(VALUE_TYPES[name], name)));
}
