/**
 * Encodes profiles as gzipped pprof files (`profile.proto` in github.com/google/pprof), the format of `go tool pprof`,
 * Grafana Pyroscope and TiDB Dashboard. Each sample has a stack of locations, its values, and a thread label.
 */
import { gunzipSync, gzipSync } from 'node:zlib';
import type { CallNode, Tasks, ThreadProfile } from '@tessera/env';
import { Location, Function as PprofFunction, Profile, Sample, StringTable, ValueType } from 'pprof-format';
import { type FrameTree, TreeBuilder } from './frame-tree.ts';
import type { ProfileKind } from './profile-archive.ts';

/** The limit on the decompressed size. Our profiles have a few thousand frames and are far smaller. */
const UNPACKED_BYTES_MAX = 64 * 1024 * 1024;
const NANOS_PER_MS = 1e6;

export interface ProfileSpan {
  readonly kind: ProfileKind;
  /** The start time in Unix milliseconds. */
  readonly timeMs: number;
  readonly durationMs: number;
}

/** Returns the contents of the file. Each step takes milliseconds, because this code runs too rarely to be optimized. */
export async function encodePprof(
  threads: readonly ThreadProfile[],
  span: ProfileSpan,
  { background }: Tasks,
): Promise<Uint8Array> {
  await background.yield();
  const profile = new PprofWriter(span).write(threads);
  await background.yield();
  const encoded = profile.encode();
  await background.yield();
  const { buffer, byteOffset, length } = gzipSync(encoded);
  return new Uint8Array(buffer, byteOffset, length);
}

class PprofWriter {
  readonly #span: ProfileSpan;
  readonly #strings = new StringTable();
  readonly #samples: Sample[] = [];
  readonly #locations: Location[] = [];
  readonly #functions: PprofFunction[] = [];
  /** IDs by source position and name. Each function has a single location, which is its first line. */
  readonly #ids = new Map<string, number>();

  constructor(span: ProfileSpan) {
    this.#span = span;
  }

  write(threads: readonly ThreadProfile[]): Profile {
    const { kind, timeMs, durationMs } = this.#span;
    for (const thread of threads) for (const child of thread.root.children) this.#walk(child, [], thread);
    const type = (name: string, unit: string): ValueType =>
      new ValueType({ type: this.#strings.dedup(name), unit: this.#strings.dedup(unit) });
    const types =
      kind === 'cpu' ? [type('samples', 'count'), type('cpu', 'nanoseconds')] : [type('inuse_space', 'bytes')];
    const period = (threads[0]?.sampleMs ?? 0) * NANOS_PER_MS;
    return new Profile({
      sampleType: types,
      sample: this.#samples,
      location: this.#locations,
      function: this.#functions,
      stringTable: this.#strings,
      timeNanos: BigInt(Math.round(timeMs)) * BigInt(NANOS_PER_MS),
      durationNanos: Math.round(durationMs * NANOS_PER_MS),
      ...(kind === 'cpu' && { periodType: type('cpu', 'nanoseconds'), period: Math.round(period) }),
    });
  }

  /** `callers` holds location IDs, innermost first, as pprof requires. */
  #walk(node: CallNode, callers: readonly number[], thread: ThreadProfile): void {
    const stack = [this.#location(node), ...callers];
    if (node.self > 0) {
      const nanos = Math.round(node.self * thread.sampleMs * NANOS_PER_MS);
      this.#samples.push(
        new Sample({
          locationId: stack,
          value: this.#span.kind === 'cpu' ? [node.self, nanos] : [Math.round(node.self)],
          label: [{ key: this.#strings.dedup('thread'), str: this.#strings.dedup(thread.thread) }],
        }),
      );
    }
    for (const child of node.children) this.#walk(child, stack, thread);
  }

  #location({ name, file, line }: CallNode): number {
    const place = `${file}:${line}:${name}`;
    const known = this.#ids.get(place);
    if (known !== undefined) return known;
    const id = this.#ids.size + 1;
    this.#ids.set(place, id);
    const [text, filename] = [this.#strings.dedup(name), this.#strings.dedup(file)];
    this.#functions.push(new PprofFunction({ id, name: text, systemName: text, filename, startLine: line }));
    this.#locations.push(new Location({ id, line: [{ functionId: id, line }] }));
    return id;
  }
}

/** Decodes a file from {@link encodePprof} into a tree of samples (CPU) or bytes (heap). Throws if it is corrupt. */
export function treeOfPprof(file: Uint8Array): FrameTree {
  const bytes = gunzipSync(file, { maxOutputLength: UNPACKED_BYTES_MAX });
  const profile = Profile.decode(bytes);
  const strings = profile.stringTable.strings;
  const names = new Map(profile.function.map(({ id, name, filename }) => [id, frameName(strings, name, filename)]));
  const frames = new Map(profile.location.map(({ id, line }) => [id, names.get(line[0]?.functionId ?? 0) ?? '?']));
  const tree = new TreeBuilder();
  for (const { locationId, value } of profile.sample) {
    tree.add(locationId.map((id) => frames.get(id) ?? '?').reverse(), Number(value[0] ?? 0));
  }
  return tree.root;
}

/** Formats a frame with a shortened path, such as `commit storage/src/txn/commit.ts`. */
function frameName(strings: readonly string[], name: number | bigint, file: number | bigint): string {
  const path = (strings[Number(file)] ?? '').split('/').filter((part) => part !== '');
  const short = path.slice(Math.max(path.lastIndexOf('packages'), path.lastIndexOf('node_modules'), -1) + 1).join('/');
  return `${strings[Number(name)] ?? '?'} ${short}`.trim();
}
