/** Typed access to the fields of a JSON request body. A missing or mistyped field causes a 400 error that names it. */
import { EMPTY_BYTES, fromHex, latin1 } from '@tessera/base';
import type * as metapb from '@tessera/proto/metapb';
import { HttpError } from '../port/router.ts';

export function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

export class Body {
  readonly #fields: Readonly<Record<string, unknown>>;

  constructor(value: unknown) {
    if (!isObject(value)) throw new HttpError(400, 'the body must be an object');
    this.#fields = value;
  }

  has(name: string): boolean {
    return this.#fields[name] !== undefined && this.#fields[name] !== null;
  }

  #fault(name: string, what: string): HttpError {
    const value = this.#fields[name];
    return new HttpError(
      400,
      value === undefined ? `${name} is missing` : `${name} must be ${what}, got ${JSON.stringify(value)}`,
    );
  }

  text(name: string): string {
    const value = this.#fields[name];
    if (typeof value !== 'string') throw this.#fault(name, 'a string');
    return value;
  }

  /** Accepts a number or a decimal string. */
  number(name: string): number {
    const value = this.#fields[name];
    const number = typeof value === 'string' && value.trim() !== '' ? Number(value) : value;
    if (typeof number !== 'number' || !Number.isFinite(number)) throw this.#fault(name, 'a number');
    return number;
  }

  id(name: string): number {
    const id = this.number(name);
    if (!Number.isSafeInteger(id) || id < 0) throw this.#fault(name, 'a whole number');
    return id;
  }

  /** A missing field is an empty list. */
  ids(name: string): number[] {
    return this.#list(name).map((value) => {
      const id = typeof value === 'string' ? Number(value) : value;
      if (!Number.isSafeInteger(id)) throw this.#fault(name, 'a list of whole numbers');
      return id as number;
    });
  }

  /** A missing field is an empty list. */
  texts(name: string): string[] {
    return this.#list(name).map((value) => {
      if (typeof value !== 'string') throw this.#fault(name, 'a list of strings');
      return value;
    });
  }

  #list(name: string): unknown[] {
    if (!this.has(name)) return [];
    const value = this.#fields[name];
    if (!Array.isArray(value)) throw this.#fault(name, 'a list');
    return value;
  }

  /** Decodes a hex key to a latin1 string. A missing field is the empty key. */
  hexKey(name: string): string {
    const bytes = this.has(name) ? fromHex(this.text(name)) : EMPTY_BYTES;
    if (bytes === undefined) throw this.#fault(name, 'a key in hex');
    return latin1(bytes);
  }
}

/** Converts an object with string values to store labels. */
export function labelsOf(body: unknown): metapb.StoreLabelInit[] {
  if (!isObject(body)) throw new HttpError(400, 'labels must be an object');
  return Object.entries(body).map(([key, value]) => {
    if (typeof value !== 'string') throw new HttpError(400, `label ${key} must be a string`);
    return { key, value };
  });
}
