/**
 * Converts the messages of direct calls. A sender builds a message with only the fields that it needs (the generated
 * `Init` types), while a receiver expects every field, as decoding produces them. This file fills in the defaults
 * without encoding anything. Bytes are shared with the original message.
 *
 * It handles only what decoding would leave unchanged and what is far within the request budgets. For anything else it
 * returns undefined, and the caller uses the codec, so that unusual messages behave exactly as they do on a socket.
 */
import { KeyRange as CoprocessorRange } from '@tessera/proto/coprocessor';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import * as metapb from '@tessera/proto/metapb';
import * as tesserapb from '@tessera/proto/tesserapb';

type Fields = Record<string, unknown>;
export type MessageClass = new () => object;

/** Half of the smallest budgets of a store's requests (`request-budgets.ts`), which leaves space for tags. */
const BYTES_MAX = 32 * 1024 * 1024;
const ELEMENTS_MAX = 128 * 1024;
const U64_MAX = 0xffff_ffff_ffff_ffffn;

/** The classes of nested messages, by field name. Only `ranges` has different classes in different messages. */
const NESTED: ReadonlyMap<string, MessageClass> = new Map<string, MessageClass>([
  ['regionEpoch', metapb.RegionEpoch],
  ['peer', metapb.Peer],
  ['forUpdateTsConstraints', kvrpcpb.PrewriteRequest_ForUpdateTSConstraint],
  ['txnInfos', kvrpcpb.TxnInfo],
  ['pairs', kvrpcpb.KvPair],
  ['comparisons', tesserapb.RawComparison],
  ['writes', tesserapb.RawWrite],
  ['range', CoprocessorRange],
]);

// HOT
export class MessageConverter {
  readonly #rangeClass: MessageClass;
  /** A client sends the same context object with every request to a region. */
  #contextInit: unknown;
  #context: kvrpcpb.Context | undefined;
  #bytes = 0;
  #elements = 0;

  /** `rangeClass` is the class of the elements of a field named `ranges`. */
  constructor(rangeClass: MessageClass) {
    this.#rangeClass = rangeClass;
  }

  /** Returns the message that decoding the encoded `init` would give, or undefined if the codec is needed. */
  convert(type: MessageClass, init: object): object | undefined {
    this.#bytes = 0;
    this.#elements = 0;
    const message = this.#message(type, init);
    return this.#bytes <= BYTES_MAX && this.#elements <= ELEMENTS_MAX ? message : undefined;
  }

  #message(type: MessageClass, init: object): object | undefined {
    const message = new type() as Fields;
    for (const name in init) {
      const given = (init as Fields)[name];
      if (given === undefined) continue;
      const initial = message[name];
      // The codec ignores properties that are no fields of the message.
      if (initial === undefined && !(name in message)) continue;
      if (initial !== undefined && typeof initial !== typeof given) return undefined;
      const value = this.#value(name, given);
      if (value === undefined) return undefined;
      message[name] = value;
    }
    return message;
  }

  #value(name: string, given: unknown): unknown {
    if (typeof given === 'boolean') return given;
    if (typeof given === 'number') return Number.isSafeInteger(given) && given >= 0 ? given : undefined;
    if (typeof given === 'bigint') return given >= 0n && given <= U64_MAX ? given : undefined;
    if (typeof given === 'string') {
      this.#bytes += 3 * given.length;
      return given;
    }
    if (typeof given !== 'object' || given === null) return undefined;
    if (given instanceof Uint8Array) return this.#plain(given);
    if (Array.isArray(given)) return this.#list(name, given);
    if (name === 'context') return this.context(given);
    const type = name === 'ranges' ? this.#rangeClass : NESTED.get(name);
    return type === undefined ? undefined : this.#message(type, given);
  }

  #list(name: string, given: readonly unknown[]): unknown[] | undefined {
    this.#elements += given.length;
    if (this.#elements > ELEMENTS_MAX) return undefined;
    const list: unknown[] = [];
    for (let i = 0; i < given.length; i++) {
      const value =
        name === 'mutations' ? this.#mutation(given[i] as kvrpcpb.MutationInit) : this.#value(name, given[i]);
      if (value === undefined) return undefined;
      list.push(value);
    }
    return list;
  }

  /** A bulk load consists of little else, and converting by field name would be a twentieth of its cost. */
  #mutation({ op = 0, key, value, assertion = 0 }: kvrpcpb.MutationInit): kvrpcpb.Mutation {
    const mutation = new kvrpcpb.Mutation();
    mutation.op = op;
    if (key !== undefined) mutation.key = this.#plain(key);
    if (value !== undefined) mutation.value = this.#plain(value);
    mutation.assertion = assertion;
    return mutation;
  }

  /** The store expects plain arrays, whose `slice` copies. A Buffer's does not. */
  #plain(bytes: Uint8Array): Uint8Array {
    this.#bytes += bytes.length;
    return bytes.constructor === Uint8Array ? bytes : new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
  }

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
