/** Validation with any library that implements Standard Schema (https://standardschema.dev). */

import { isInCallbackOf, runCallback } from './callback-context.ts';
import { outsideCallbacks } from './callback-guard.ts';
import { ClientError } from './errors.ts';
import { rule } from './option-check.ts';

/** One reason why a schema rejected a value. */
export interface SchemaIssue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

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

/** The schema of a collection, a queue or a table rejected a value. Nothing was written. */
export class ValidationError extends ClientError {
  override name = 'ValidationError';
  readonly issues: readonly SchemaIssue[];
  constructor(subject: string, issues: readonly SchemaIssue[]) {
    const reasons = issues.map(({ message, path = [] }) => {
      const names = Array.from(path, (step) => String(typeof step === 'object' ? step.key : step));
      return names.length === 0 ? message : `${names.join('.')}: ${message}`;
    });
    super('Client:Validation', `the value for ${subject} does not match the schema: ${reasons.join('; ')}`);
    this.issues = issues;
  }
}

export const SCHEMA = rule(
  (value) => typeof (value as { '~standard'?: { validate?: unknown } } | null)?.['~standard']?.validate === 'function',
  'a Standard Schema, such as a schema of Zod, Valibot or ArkType',
);

const VALIDATION = {};

/** Whether the current call comes from a schema that is validating a value. */
export function isValidating(): boolean {
  return isInCallbackOf(VALIDATION);
}

/** Validates `value`, and passes the schema's output to `use`. Unless the schema is asynchronous, this is done on return. */
export function validated<T>(
  schema: Schema<unknown, unknown>,
  value: unknown,
  subject: () => string,
  use: (output: unknown) => T,
): T | Promise<T> {
  const finish = (result: SchemaResult<unknown>): T => {
    if (result.issues !== undefined) throw new ValidationError(subject(), result.issues);
    return use(result.value);
  };
  // A schema that reads the database has no access to the transaction.
  const result = outsideCallbacks(() => runCallback(VALIDATION, () => schema['~standard'].validate(value)));
  return 'then' in result ? result.then(finish) : finish(result);
}
