/**
 * Maps positions in the bundled JavaScript of the published package to source files, so that profiles name
 * `packages/store/src/store.ts` instead of `chunk-ABCD1234.js`. The build writes the index next to the bundles. It is a
 * fraction of the size of source maps, and a bundle's part is decoded only when a profile first refers to it.
 */
import { readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { brotliDecompressSync } from 'node:zlib';

/** A {@link SourceIndex} as JSON, compressed with Brotli. */
export const SOURCE_INDEX_FILE = 'tessera-sources.json.br';

export interface SourceIndex {
  /** Paths relative to the root of the repository. */
  readonly sources: readonly string[];
  /** The result of {@link encodeMappings} for each bundle, by file name. */
  readonly bundles: Readonly<Record<string, string>>;
}

/** The code from a 1-based position in a bundle on comes from a line of a source. Line 0 is an unknown line. */
export type Mapping = readonly [line: number, column: number, source: number, sourceLine: number];
const FIELDS = 4;

/** Stores the differences between consecutive values, field by field, because those compress well. */
export function encodeMappings(sorted: readonly Mapping[]): string {
  const values = [0, 1, 2, 3].flatMap((field) => sorted.map((mapping) => mapping[field] as number));
  const deltas = values.map((value, i) => value - (values[i - 1] ?? 0));
  return JSON.stringify(deltas);
}

function decodeMappings(text: string): Int32Array {
  const deltas = JSON.parse(text) as number[];
  const values = new Int32Array(deltas);
  for (let i = 1; i < values.length; i++) values[i] = (values[i] as number) + (values[i - 1] as number);
  return values;
}

const indexes = new Map<string, SourceIndex | undefined>();
const bundles = new Map<string, { readonly sources: readonly string[]; readonly values: Int32Array } | undefined>();

function indexIn(directory: string): SourceIndex | undefined {
  if (!indexes.has(directory)) {
    indexes.set(directory, undefined);
    const text = brotliDecompressSync(readFileSync(join(directory, SOURCE_INDEX_FILE))).toString();
    indexes.set(directory, JSON.parse(text) as SourceIndex);
  }
  return indexes.get(directory);
}

function bundleAt(url: string): ReturnType<typeof bundles.get> {
  if (bundles.has(url)) return bundles.get(url);
  bundles.set(url, undefined);
  try {
    const path = url.startsWith('file:') ? fileURLToPath(url) : url;
    const index = indexIn(dirname(path));
    const text = index?.bundles[basename(path)];
    if (index !== undefined && text) bundles.set(url, { sources: index.sources, values: decodeMappings(text) });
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
