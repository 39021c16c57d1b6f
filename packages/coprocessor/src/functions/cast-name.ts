/** Maps a pair of types to the signature that casts between them. */
import type { EvalType } from '@tessera/datum/field-type';

const NAMES: Partial<Readonly<Record<EvalType, string>>> = { Bytes: 'String', DateTime: 'Time' };
const NUMBERS: ReadonlySet<EvalType> = new Set<EvalType>(['Int', 'Real', 'Decimal']);

/** An enum is cast to a numeric type by its number, and to any other type by its name. */
export function castName(from: EvalType, to: EvalType): string {
  const source = from !== 'Enum' ? from : NUMBERS.has(to) ? 'Int' : 'Bytes';
  return `Cast${NAMES[source] ?? source}As${NAMES[to] ?? to}`;
}
