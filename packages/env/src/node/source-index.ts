/**
 * Maps positions in the bundled JavaScript of the published package to source files, so that profiles name
 * `packages/store/src/store.ts` instead of `chunk-ABCD1234.js`. The build writes the index next to the bundles. It is a
 * fraction of the size of source maps, and a bundle's part is decoded only when a profile first refers to it.
 */
import { readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { brotliDecompressSync } from 'node:zlib';

/**
 * ```
 *  | length of the header (u32, big-endian) | header | mappings of a bundle | mappings of a bundle | ...
 * ```
 * The header and the mappings are JSON, and each is compressed with Brotli.
 */
export const SOURCE_INDEX_FILE = 'tessera-sources.bin';

export interface SourceIndex {
  /** Paths relative to the root of the repository. */
  readonly sources: readonly string[];
  /** Where the mappings of each bundle are, by file name. Offsets count from the end of the header. */
  readonly bundles: Readonly<Record<string, readonly [start: number, end: number]>>;
}

type OpenIndex = SourceIndex & { readonly mappings: Buffer };

/** The code from a 1-based position in a bundle on comes from a line of a source. Line 0 is an unknown line. */
export type Mapping = readonly [line: number, column: number, source: number, sourceLine: number];
const FIELDS = 4;

function parse<T>(compressed: Buffer): T {
  return JSON.parse(brotliDecompressSync(compressed).toString()) as T;
}

/** The mappings are stored field by field, as the differences between consecutive values, which compress well. */
function decodeMappings(compressed: Buffer): Int32Array {
  const values = new Int32Array(parse<number[]>(compressed));
  for (let i = 1; i < values.length; i++) values[i] = (values[i] as number) + (values[i - 1] as number);
  return values;
}

const indexes = new Map<string, OpenIndex | undefined>();
const bundles = new Map<string, { readonly sources: readonly string[]; readonly values: Int32Array } | undefined>();

function indexIn(directory: string): OpenIndex | undefined {
  if (!indexes.has(directory)) {
    indexes.set(directory, undefined);
    const file = readFileSync(join(directory, SOURCE_INDEX_FILE));
    const end = 4 + file.readUInt32BE();
    indexes.set(directory, { ...parse<SourceIndex>(file.subarray(4, end)), mappings: file.subarray(end) });
  }
  return indexes.get(directory);
}

function bundleAt(url: string): ReturnType<typeof bundles.get> {
  if (bundles.has(url)) return bundles.get(url);
  bundles.set(url, undefined);
  try {
    const path = url.startsWith('file:') ? fileURLToPath(url) : url;
    const index = indexIn(dirname(path));
    const place = index?.bundles[basename(path)];
    if (index !== undefined && place !== undefined)
      bundles.set(url, { sources: index.sources, values: decodeMappings(index.mappings.subarray(...place)) });
  } catch {
    // Only the published package has an index. Without one, profiles name the file that was loaded.
  }
  return bundles.get(url);
}

/** Returns the source of a 1-based position in the script at `url`, or the position itself if no index covers it. */
export function sourceOf(url: string, line: number, column: number): { readonly file: string; readonly line: number } {
  const { sources = [], values = [] } = (url.endsWith('.js') ? bundleAt(url) : undefined) ?? {};
  const count = values.length / FIELDS;
  const field = (index: number, mapping: number): number => values[index * count + mapping] as number;
  let [low, high] = [0, count];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((field(0, middle) - line || field(1, middle) - column) <= 0) low = middle + 1;
    else high = middle;
  }
  const file = low === 0 ? undefined : sources[field(2, low - 1)];
  return file === undefined ? { file: url.replace(/^file:\/\//, ''), line } : { file, line: field(3, low - 1) };
}
