/** The client's checks of arguments and options, with the rules that only this API needs. */
import { rule } from '@tessera/client/option-check';

export * from '@tessera/client/option-check';

export const PREFIX = rule(Array.isArray, "an array of whole key parts, such as ['users']");
export const SCHEMA = rule(
  (value) => typeof (value as { '~standard'?: { validate?: unknown } } | null)?.['~standard']?.validate === 'function',
  'a Standard Schema, such as a schema of Zod, Valibot or ArkType',
);

/** Removes the properties that are undefined, which the option types of the client do not allow. */
export function given<T extends object>(options: T): { [K in keyof T]?: Exclude<T[K], undefined> } {
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined)) as never;
}
