/** The client's checks of arguments and options, with the rules that only this API needs. */
import { rule } from '@tessera/client-core/option-check';

export * from '@tessera/client-core/option-check';

export const PREFIX = rule(Array.isArray, "an array of whole key parts, such as ['users']");
export const SCHEMA = rule(
  (value) => typeof (value as { '~standard'?: { validate?: unknown } } | null)?.['~standard']?.validate === 'function',
  'a Standard Schema, such as a schema of Zod, Valibot or ArkType',
);
