/** Encodes the values that a Standard Schema has validated. */

import { type Schema, validated } from '@tessera/client-core/schema';
import { encodeValue } from '@tessera/kv-format';

export { isValidating, type Schema, type SchemaResult } from '@tessera/client-core/schema';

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
  const record = validated(schema, value, subject, (output) => encodeValue(output));
  // The caller awaits it later, inside its transaction.
  if (record instanceof Promise) record.catch(() => {});
  return record;
}
