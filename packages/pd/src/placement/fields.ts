/**
 * Reads the JSON of rules as Go does: a missing field has its zero value, and a field of the wrong type is rejected by
 * name.
 */
import { fromHex, latin1, nearestKey } from '@tessera/base';

/** An invalid rule. The message has TiKV PD's format, with the error code as a prefix. */
export class RuleError extends Error {
  override name = 'RuleError';
  /** TiKV PD's code, such as `PD:placement:ErrBuildRuleList`. */
  readonly code: string;

  constructor(code: string, problem: string) {
    super(`[${code}]${problem}`);
    this.code = code;
  }
}

export class Fields {
  readonly #fields: Readonly<Record<string, unknown>>;

  constructor(json: unknown, what: string) {
    if (typeof json !== 'object' || json === null || Array.isArray(json)) throw malformed(what, 'an object', json);
    this.#fields = json as Record<string, unknown>;
  }

  /**
   * Rejects a field that resembles one of `known`. Other unknown fields may come from a newer client, and are ignored.
   */
  rejectMisspelt(known: readonly string[]): void {
    for (const name of Object.keys(this.#fields)) {
      const near = known.includes(name) ? undefined : nearestKey(name.toLowerCase(), known);
      if (near === undefined) continue;
      throw new RuleError('PD:json:ErrJSONUnmarshal', `unknown field ${JSON.stringify(name)}, did you mean ${near}?`);
    }
  }

  text(name: string): string {
    const value = this.#fields[name] ?? '';
    if (typeof value !== 'string') throw malformed(name, 'a string', value);
    return value;
  }

  integer(name: string): number {
    const value = this.#fields[name] ?? 0;
    if (!Number.isSafeInteger(value)) throw malformed(name, 'a whole number', value);
    return value as number;
  }

  flag(name: string): boolean {
    const value = this.#fields[name] ?? false;
    if (typeof value !== 'boolean') throw malformed(name, 'true or false', value);
    return value;
  }

  list(name: string): readonly unknown[] {
    const value = this.#fields[name] ?? [];
    if (!Array.isArray(value)) throw malformed(name, 'a list', value);
    return value;
  }

  /** Returns all entries of an object field. */
  entries(name: string): readonly (readonly [string, unknown])[] {
    const value = this.#fields[name] ?? {};
    if (typeof value !== 'object' || Array.isArray(value)) throw malformed(name, 'an object', value);
    return Object.entries(value as object);
  }

  texts(name: string): readonly string[] {
    return this.list(name).map((value) => {
      if (typeof value !== 'string') throw malformed(name, 'a list of strings', value);
      return value;
    });
  }
}

function malformed(name: string, wanted: string, value: unknown): RuleError {
  return new RuleError('PD:json:ErrJSONUnmarshal', `${name} must be ${wanted}, got ${JSON.stringify(value)}`);
}

/** Decodes a hex key to a latin1 string. */
export function keyFromHex(digits: string): string {
  const bytes = fromHex(digits);
  if (bytes === undefined) throw new RuleError('PD:hex:ErrHexDecodingString', `decode string ${digits} error`);
  return latin1(bytes);
}
