/**
 * Converts the messages of direct calls. A sender builds a message with only the fields that it needs (the generated
 * `Init` types), while a receiver expects every field, as decoding produces them. This file fills in the defaults
 * without encoding anything. Bytes are shared with the original message.
 *
 * It handles only what decoding would leave unchanged and what is far within the request budgets. For anything else it
 * returns undefined, and the caller uses the codec, so that unusual messages behave exactly as they do on a socket.
 */
import * as kvrpcpb from '@tessera/proto/kvrpcpb';

type Fields = Record<string, unknown>;
export interface MessageClass {
  new (): object;
  /** Returns the class of a nested message that can be converted (`tools/gen-proto/emit-fast-paths.ts`). */
  classOf?(field: string): MessageClass | undefined;
  /** Does for a frequent message what the converter would do in a loop. */
  fill?(init: object, converter: MessageConverter): object | undefined;
}

/** Half of the smallest budgets of a store's requests (`request-budgets.ts`), which leaves space for tags. */
const BYTES_MAX = 32 * 1024 * 1024; // DRAWN: 2000
const ELEMENTS_MAX = 128 * 1024; // DRAWN: 8
const U64_MAX = 0xffff_ffff_ffff_ffffn;

// HOT
export class MessageConverter {
  /** A client sends the same context object with every request to a region. */
  #contextInit: unknown;
  #context: kvrpcpb.Context | undefined;
  #bytes = 0;
  #elements = 0;

  /** Returns the message that decoding the encoded `init` would give, or undefined if the codec is needed. */
  convert(type: MessageClass, init: object): object | undefined {
    this.#bytes = 0;
    this.#elements = 0;
    const message = this.#message(type, init);
    return this.#bytes <= BYTES_MAX && this.#elements <= ELEMENTS_MAX ? message : undefined;
  }

  #message(type: MessageClass, init: object): object | undefined {
    if (type.fill !== undefined) return type.fill(init, this);
    const message = new type() as Fields;
    for (const name in init) {
      const given = (init as Fields)[name];
      if (given === undefined) continue;
      const initial = message[name];
      // The codec ignores properties that are no fields of the message.
      if (initial === undefined && !(name in message)) continue;
      const value = this.field(type, name, initial, given);
      if (value === undefined) return undefined;
      message[name] = value;
    }
    return message;
  }

  /** Converts the value of a field whose default is `initial`. Returns undefined if the codec is needed. */
  field<T>(owner: MessageClass, name: string, initial: T, given: unknown): T | undefined {
    if (initial !== undefined && typeof initial !== typeof given) return undefined;
    return this.#value(owner, name, given) as T | undefined;
  }

  #value(owner: MessageClass, name: string, given: unknown): unknown {
    if (typeof given === 'boolean') return given;
    if (typeof given === 'number') return Number.isSafeInteger(given) && given >= 0 ? given : undefined;
    if (typeof given === 'bigint') return given >= 0n && given <= U64_MAX ? given : undefined;
    if (typeof given === 'string') {
      this.#bytes += 3 * given.length;
      return given;
    }
    if (typeof given !== 'object' || given === null) return undefined;
    if (given instanceof Uint8Array) return this.#plain(given);
    if (Array.isArray(given)) return this.#list(owner, name, given);
    const type = owner.classOf?.(name);
    if (type === kvrpcpb.Context) return this.context(given);
    return type === undefined ? undefined : this.#message(type, given);
  }

  #list(owner: MessageClass, name: string, given: readonly unknown[]): unknown[] | undefined {
    this.#elements += given.length;
    if (this.#elements > ELEMENTS_MAX) return undefined;
    const areMutations = owner.classOf?.(name) === kvrpcpb.Mutation;
    const list: unknown[] = [];
    for (let i = 0; i < given.length; i++) {
      const value = areMutations
        ? kvrpcpb.Mutation.from(given[i] as kvrpcpb.MutationInit, this.#plain)
        : this.#value(owner, name, given[i]);
      if (value === undefined) return undefined;
      list.push(value);
    }
    return list;
  }

  /** The store expects plain arrays, whose `slice` copies. A Buffer's does not. */
  readonly #plain = (bytes: Uint8Array): Uint8Array => {
    this.#bytes += bytes.length;
    return bytes.constructor === Uint8Array ? bytes : new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
  };

  /**
   * Converts a context. The result is shared between requests and therefore frozen, like a context that the codec has
   * cached.
   */
  context(init: object): kvrpcpb.Context | undefined {
    if (init !== this.#contextInit) {
      this.#contextInit = init;
      this.#context = Object.freeze(this.#message(kvrpcpb.Context, init)) as kvrpcpb.Context | undefined;
    }
    return this.#context;
  }
}
