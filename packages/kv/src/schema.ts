/** Validation with any library that implements Standard Schema (https://standardschema.dev). */

import { isInCallbackOf, outsideCallbacks, runCallback } from '@tessera/client/extension';
import { encodeValue } from '@tessera/kv-format';
import { type SchemaIssue, ValidationError } from './errors.ts';

/** The result of a validation: either the parsed value or the issues. */
export type SchemaResult<Output> =
  { readonly value: Output; readonly issues?: undefined } | { readonly issues: readonly SchemaIssue[] };

/** A validator that implements version 1 of Standard Schema, such as a schema of Zod, Valibot or ArkType. */
export interface Schema<Input = unknown, Output = Input> {
  readonly '~standard': {
    readonly version: 1;
    readonly validate: (value: unknown) => SchemaResult<Output> | Promise<SchemaResult<Output>>;
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
}

const VALIDATION = {};

/** Whether the current call comes from a schema that is validating a value. */
export function isValidating(): boolean {
  return isInCallbackOf(VALIDATION);
}

/**
 * Validates `value` and encodes the schema's output. Unless the schema is asynchronous, this is done on return, so
 * later changes to `value` have no effect.
 */
export function encodeValid(
  schema: Schema<unknown, unknown> | undefined,
  value: unknown,
  subject: () => string,
): Uint8Array | Promise<Uint8Array> {
  if (schema === undefined) return encodeValue(value);
  const encode = (result: SchemaResult<unknown>): Uint8Array => {
    if (result.issues !== undefined) throw new ValidationError(subject(), result.issues);
    return encodeValue(result.value);
  };
  // A schema that reads the database has no access to the transaction.
  const result = outsideCallbacks(() => runCallback(VALIDATION, () => schema['~standard'].validate(value)));
  if (!('then' in result)) return encode(result);
  const record = result.then(encode);
  // The caller awaits it later, inside its transaction.
  record.catch(() => {});
  return record;
}
