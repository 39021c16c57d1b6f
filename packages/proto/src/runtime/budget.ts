/**
 * Checks an encoded message against a budget before it is decoded. Two bytes on the wire can become an object of
 * hundreds of bytes, so a size limit alone bounds neither the memory nor the time of decoding. The check creates
 * no elements and stops at the first element over the limit.
 */
import { DecodeError, Reader } from './reader.ts';

/** What a field is, as far as counting is concerned. `undefined` is a singular scalar or an unknown field. */
export type FieldShape =
  /** A nested message, singular or repeated. */
  | Shaped
  /** A repeated string or bytes field. */
  | 'list'
  /** A repeated number, packed or not, by the encoding of one element. */
  | 'varints'
  | 'fixed32s'
  | 'fixed64s'
  | undefined;

/** Implemented by the generated message classes. A type without `shapeOf` is opaque and is not checked. */
export interface Shaped {
  readonly typeName: string;
  shapeOf?(fieldNumber: number): FieldShape;
}

/** The message is well-formed as far as it was read, but too expensive to decode. */
export class BudgetError extends DecodeError {
  override name = 'BudgetError';
}

/** Scalar fields cost time but no memory. Real messages have a few for each element. */
const FIELDS_PER_ELEMENT = 8;

/**
 * Throws {@link BudgetError} if `bytes` holds more than `elementsMax` elements (nested messages and entries of repeated
 * fields, at all depths together), or more than eight times as many fields. Throws DecodeError if the scan finds the
 * message malformed.
 */
export function checkBudget(type: Shaped, bytes: Uint8Array, elementsMax: number): void {
  // Every element and every field takes at least one byte, so ordinary requests are never scanned.
  if (bytes.length <= elementsMax || type.shapeOf === undefined) return;
  const count = new ElementCount(type, bytes, elementsMax);
  count.advance(Number.POSITIVE_INFINITY);
  if (count.error !== undefined) throw count.error;
}

/** Counts the elements of an encoded message, in as many steps as the caller wants. */
export class ElementCount {
  /** After an error, this is an estimate. */
  elements = 0;
  /** What {@link checkBudget} would throw. */
  error: DecodeError | undefined = undefined;
  readonly #name: string;
  readonly #reader: Reader;
  readonly #elementsMax: number;
  /** The types of the open messages, from the outermost, and the ends of the messages around them. */
  readonly #types: Shaped[];
  readonly #outerLimits: number[] = [];
  #fields = 0;

  constructor(type: Shaped, bytes: Uint8Array, elementsMax: number) {
    this.#name = type.typeName;
    this.#reader = new Reader(bytes);
    this.#elementsMax = elementsMax;
    this.#types = type.shapeOf === undefined ? [] : [type];
  }

  /** Scans up to this many further fields. Returns whether the count is complete. */
  advance(fields: number): boolean {
    const [reader, types, end] = [this.#reader, this.#types, this.#fields + fields];
    try {
      while (types.length > 0 && this.#fields < end) {
        if (reader.position < reader.limit) this.#field(types[types.length - 1] as Shaped);
        else {
          types.pop();
          if (types.length > 0) reader.leave(this.#outerLimits.pop() as number);
        }
      }
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.error = error;
      this.elements = Math.min(this.#elementsMax, Math.max(this.elements, reader.buffer.length >> 4));
      types.length = 0;
    }
    return types.length === 0;
  }

  #field(type: Shaped): void {
    const reader = this.#reader;
    const tag = reader.tag();
    const wireType = tag & 7;
    const shape = type.shapeOf?.(tag >>> 3);
    const start = reader.position;
    if (wireType !== 2 || shape === undefined || shape === 'list') {
      // A group is skipped field by field, and each of its fields takes at least two bytes.
      if (wireType === 3) this.#skipGroup(tag);
      else reader.skip(tag);
      this.#count(shape === undefined ? 0 : 1, wireType === 3 ? (reader.position - start + 1) >> 1 : 1);
    } else if (typeof shape === 'string') {
      this.#packed(shape);
    } else {
      this.#count(1, 1);
      this.#outerLimits.push(reader.enter());
      this.#types.push(shape);
    }
  }

  #skipGroup(tag: number): void {
    const reader = this.#reader;
    const { limit } = reader;
    const budgetEnd = reader.position + 2 * (this.#elementsMax * FIELDS_PER_ELEMENT - this.#fields);
    reader.limit = Math.min(limit, budgetEnd);
    try {
      reader.skip(tag);
    } catch (error) {
      if (budgetEnd < limit) this.#count(0, Number.POSITIVE_INFINITY);
      throw error;
    }
    reader.limit = limit;
  }

  #packed(shape: 'varints' | 'fixed32s' | 'fixed64s'): void {
    const reader = this.#reader;
    const start = reader.passBytes();
    const { buffer, position: end } = reader;
    let count = 0;
    if (shape === 'varints') {
      for (let at = start; at < end && count <= this.#elementsMax; at++) if ((buffer[at] as number) < 128) count++;
    } else count = Math.floor((end - start) / (shape === 'fixed32s' ? 4 : 8));
    this.#count(count, 1);
  }

  #count(elements: number, fields: number): void {
    this.elements += elements;
    this.#fields += fields;
    const limit = this.#elementsMax;
    if (this.elements > limit) throw this.#over(`${limit} elements (nested messages and entries of repeated fields)`);
    if (this.#fields > limit * FIELDS_PER_ELEMENT) throw this.#over(`${limit * FIELDS_PER_ELEMENT} fields`);
  }

  #over(limit: string): BudgetError {
    return new BudgetError(`${this.#name} exceeds the limit of ${limit}; split it into smaller requests`);
  }
}
