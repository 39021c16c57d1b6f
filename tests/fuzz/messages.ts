/**
 * Generates protobuf messages from their definitions in the .proto files. Most values are plausible, chosen by field
 * name or by a template, so that a request passes validation and reaches the code behind it. The rest are edge values.
 */
import { compareBytes, concatBytes, type Prng } from '@tessera/base';
import { encodeBytes } from '@tessera/codec';
import { Writer } from '@tessera/proto';
import protobuf from 'protobufjs';
import { loadProtos } from '../../tools/gen-proto/main.ts';
import { u64Policy } from '../../tools/gen-proto/u64-policy.ts';
import { unsupportedFeature } from '../../tools/gen-proto/unsupported.ts';
import type { FuzzCluster } from './cluster.ts';

export const { root: PROTOS } = loadProtos();

type Scalar = number | bigint | boolean | string | Uint8Array;
/** A nested message is given encoded. `undefined` omits the field. */
export type Fields = { readonly [field: string]: Scalar | readonly Scalar[] | undefined };
/** Plausible values for the fields of one message type. The field `*` omits all fields that are not named. */
export type Template = (generator: MessageGenerator, depth: number) => Fields;

const EDGES = [0n, 1n, 127n, 255n, 65_536n, 1_000_000n, 2n ** 31n - 1n, 2n ** 31n, 2n ** 32n - 1n, 2n ** 32n];
const WIDE_EDGES = [...EDGES, 2n ** 53n - 1n, 2n ** 53n - 1n, 2n ** 53n, 2n ** 63n - 1n, 2n ** 63n, 2n ** 64n - 1n];
const FLOATS = [0, 1, 0.5, -1, 1000, 1e300, -1e300, Number.NaN, Number.POSITIVE_INFINITY];
const TEXTS = ['', 'default', 'a', 'b', 'zone', 'gc_worker', '8.5.0', '__proto__', 'constructor', '../x', '键', '\0'];
const KEY_NAMES = ['a', 'a1', 'ab', 'b', 'k1', 'k2', 'k3', 'k4', 'n', 'o', 'z', '\xff\xff'];
const TIMESTAMP = /(^|_)ts$|^(start_|commit_|lock_|max_|end_)?version$|safe_point$|^(txn|status|target|.*_locks)$/;
const DEPTH_MAX = 5;
/** A part of a key that each copy of an amplified field replaces with its number. */
const COUNTER = '####';

export class MessageGenerator {
  readonly random: Prng;
  readonly cluster: FuzzCluster;
  /** The probability that a field gets an arbitrary value instead of a plausible one. */
  wildness = 0;
  /** The maximum number of copies of an amplified field. */
  repeatsMax = 0;
  mode: 'raw' | 'txn' = 'txn';
  /** The index of the region that the request addresses. */
  regionIndex = 0;
  /** The position of the message in its stream. */
  messageIndex = 0;
  /** The end of the raft log of that region, which entries must continue in order to be appended. */
  raftLog = { term: 0, lastIndex: 0 };
  readonly #templates: Readonly<Record<string, Template>>;
  /** Timestamps that requests share, so that they meet each other's locks. */
  readonly #timestamps: bigint[] = [];

  constructor(random: Prng, cluster: FuzzCluster, templates: Readonly<Record<string, Template>>) {
    this.random = random;
    this.cluster = cluster;
    this.#templates = templates;
  }

  /** Chooses the region of the next request, usually the one that contains the key `name`. */
  aim(mode: 'raw' | 'txn', name: string): void {
    const { random, cluster } = this;
    const key = encodeBytes(cluster.key(mode, name));
    const index = cluster.regions.findLastIndex(({ region }) => compareBytes(region?.startKey ?? key, key) <= 0);
    this.mode = mode;
    this.regionIndex = random.chance(0.9) ? Math.max(0, index) : random.int(0, cluster.regions.length);
  }

  message(type: protobuf.Type | string, depth = 0, given: Fields = {}): Uint8Array {
    const { random } = this;
    const definition = typeof type === 'string' ? PROTOS.lookupType(type) : type;
    const fields = { ...this.#templates[definition.fullName.slice(1)]?.(this, depth), ...given };
    const chosen = new Set(definition.oneofsArray.map((oneof) => random.pick(oneof.fieldsArray)));
    const writer = new Writer(64);
    for (const field of definition.fieldsArray) {
      const start = writer.position;
      const isWild = random.chance(this.wildness);
      if (!isWild && (field.name in fields || '*' in fields)) {
        for (const value of [fields[field.name] ?? []].flat()) writeField(writer, field, value);
        // A flashback in BatchCommands would block its region by design. It is fuzzed as a privileged unary call.
      } else if (field.partOf === null || (chosen.has(field) && !field.name.includes('Flashback'))) {
        for (let i = this.#count(field, depth, isWild); i > 0; i--) this.#generate(writer, field, depth, isWild);
      }
      if (field.repeated && this.repeatsMax > 0 && writer.position > start && random.chance(0.3)) {
        this.#amplify(writer, start);
      }
    }
    return writer.finish();
  }

  /** Encodes exactly the given fields. */
  plain(type: string, fields: Readonly<Record<string, Scalar>>): Uint8Array {
    const writer = new Writer(64);
    for (const field of PROTOS.lookupType(type).fieldsArray) {
      const value = fields[field.name];
      if (value !== undefined) writeField(writer, field, value);
    }
    return writer.finish();
  }

  #count(field: protobuf.Field, depth: number, isWild: boolean): number {
    const { random } = this;
    // The decoder would reject the request before any handler sees it.
    if (!isWild && unsupportedFeature(field) !== undefined) return 0;
    if (field.resolvedType instanceof protobuf.Type && depth >= DEPTH_MAX) return 0;
    if (field.partOf !== null || (!isWild && /^(header|context|cluster_id)$/.test(field.name))) return 1;
    const isFlag = field.type === 'bool';
    if (!random.chance(isWild ? 0.7 : isFlag ? 0.2 : depth < 3 ? 0.85 : 0.5)) return 0;
    return field.repeated || field.map ? random.pick([1, 1, 2, 3]) : 1;
  }

  /** Repeats one field of the request many times, to find work that is worse than linear. */
  #amplify(writer: Writer, start: number): void {
    const once = writer.buffer.slice(start, writer.position);
    const repeats = Math.min(this.repeatsMax, Math.floor((4 << 20) / once.length));
    this.repeatsMax = 0;
    const counter = Buffer.from(once).indexOf(COUNTER);
    for (let i = 0; i < repeats; i++) {
      if (counter >= 0) once.set(Buffer.from(i.toString(36).padStart(COUNTER.length, '0')), counter);
      writer.raw(once);
    }
  }

  #generate(writer: Writer, field: protobuf.Field, depth: number, isWild: boolean): void {
    const value = this.#value(field, depth, isWild);
    if (!(field instanceof protobuf.MapField)) {
      writeField(writer, field, value);
      return;
    }
    const entry = new Writer(16);
    writeValue(entry, 1, field.keyType, field.keyType === 'string' ? this.text('', isWild) : this.random.int(0, 9));
    writeValue(entry, 2, field.type, value);
    writeValue(writer, field.id, 'bytes', entry.view());
  }

  #value({ name, fullName, type, resolvedType }: protobuf.Field, depth: number, isWild: boolean): Scalar {
    const { random } = this;
    if (resolvedType instanceof protobuf.Type) return this.message(resolvedType, depth + 1);
    if (resolvedType instanceof protobuf.Enum) {
      const values = Object.values(resolvedType.values);
      if (isWild) return random.pick([-1, 99, ...values]);
      return random.chance(0.3) ? (values[0] ?? 0) : random.pick(values);
    }
    if (type === 'bool') return true;
    if (type === 'string') return this.text(name, isWild);
    if (type === 'bytes') return isWild ? this.wildBytes() : this.#bytes(name);
    if (type === 'double' || type === 'float') return isWild ? random.pick(FLOATS) : random.int(0, 100);
    // A value above 53 bits in an exact field fails the whole message in the decoder, so it is rare.
    if (isWild && u64Policy(fullName.slice(1)) === 'number' && random.chance(0.95)) {
      return random.pick([...EDGES, 2n ** 53n - 1n]);
    }
    if (isWild) return random.chance(0.15) ? -random.pick(EDGES) : random.pick(WIDE_EDGES);
    return this.#integer(name, type);
  }

  #integer(name: string, type: string): number | bigint {
    const { random, cluster } = this;
    const region = cluster.regions[this.regionIndex];
    if (name === 'cluster_id') return cluster.clusterId;
    if (/^regions?(_ids?)?$/.test(name)) return region?.region?.id ?? 0;
    if (name === 'store_id') return region?.leader?.storeId ?? 0;
    if (name === 'keyspace_id') return 0;
    if (type === 'uint64' && TIMESTAMP.test(name)) return this.timestamp(/commit|update|current|max|end/.test(name));
    return random.chance(0.8) ? random.int(0, 9) : random.pick([20, 100, 3000]);
  }

  timestamp(isLate = false): bigint {
    const { random } = this;
    const pool = this.#timestamps;
    if (pool.length === 0 || random.chance(0.03)) pool.push(this.cluster.now);
    if (pool.length > 3) pool.shift();
    return isLate && random.chance(0.8) ? this.cluster.now : random.pick(pool);
  }

  text(name: string, isWild: boolean): string {
    const { random } = this;
    if (isWild)
      return random.chance(0.2) ? random.pick(['a', '(', '/']).repeat(random.pick([300, 70_000])) : random.pick(TEXTS);
    if (/^cf(_name)?$/.test(name)) {
      return this.cluster.shape.api === 'V2' ? '' : random.pick(['', '', 'default', 'write', 'lock']);
    }
    if (/addr|url|endpoint/i.test(name)) return random.pick(['127.0.0.1:20170', 'http://127.0.0.1:20171']);
    return random.pick(TEXTS.slice(0, 7));
  }

  key(): Uint8Array {
    const isCounted = this.repeatsMax > 0 && this.random.chance(0.7);
    return this.cluster.key(this.mode, isCounted ? `k${COUNTER}` : this.random.pick(KEY_NAMES));
  }

  #bytes(name: string): Uint8Array {
    const { random, cluster } = this;
    if (name === 'uuid') return new Uint8Array(16).fill(random.int(1, 4));
    if (/^(end|end_key|range_end|to_key)$/.test(name)) {
      return random.chance(0.3) ? new Uint8Array(0) : cluster.key(this.mode, random.pick(['l', 'zz']));
    }
    if (/key|primary|start|secondaries|prefix/.test(name))
      return random.chance(0.1) ? encodeBytes(this.key()) : this.key();
    return random.fill(new Uint8Array(random.pick([0, 1, 8, 20, 300])));
  }

  wildBytes(): Uint8Array {
    const { random } = this;
    if (random.chance(0.2)) return concatBytes(encodeBytes(this.key()), random.fill(new Uint8Array(8)));
    const bytes = new Uint8Array(random.pick([0, 0, 1, 2, 7, 8, 9, 17, 256, 9000, 70_000]));
    return random.chance(0.5) ? random.fill(bytes) : bytes.fill(random.pick([0, 0xff, 0x61]));
  }

  /** Corrupts encoded data: truncates it, or overwrites a few bytes. */
  corrupt(bytes: Uint8Array): Uint8Array {
    const { random } = this;
    if (bytes.length === 0) return Uint8Array.of(0xff);
    if (random.chance(0.3)) return bytes.subarray(0, random.int(0, bytes.length));
    const copy = Uint8Array.from(bytes);
    for (let i = random.int(1, 4); i > 0; i--) copy[random.int(0, copy.length)] = random.int(0, 256);
    return copy;
  }

  /** Returns a nested payload, corrupt as often as a field is wild. */
  payload(bytes: Uint8Array): Uint8Array {
    return this.random.chance(this.wildness) ? this.corrupt(bytes) : bytes;
  }
}

function writeField(writer: Writer, field: protobuf.Field, value: Scalar): void {
  writeValue(writer, field.id, field.type, value);
}

function writeValue(writer: Writer, id: number, type: string, value: Scalar): void {
  const tag = (wireType: number): void => writer.unsigned(id * 8 + wireType);
  if (typeof value === 'string' || value instanceof Uint8Array) {
    tag(2);
    writer.bytes(typeof value === 'string' ? Buffer.from(value) : value);
  } else if (type === 'double') {
    tag(1);
    writer.double(Number(value));
  } else if (type === 'float' || type.endsWith('fixed32')) {
    tag(5);
    writer.float(Number(value));
  } else if (type.endsWith('fixed64')) {
    tag(1);
    writer.fixed64(BigInt.asUintN(64, BigInt(value)));
  } else {
    tag(0);
    writer.big(BigInt.asUintN(64, BigInt(value)));
  }
}
