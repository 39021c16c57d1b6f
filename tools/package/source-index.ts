/** Replaces the source maps of a build with the much smaller index from which profiles take their file names. */
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { encodeMappings, type Mapping, SOURCE_INDEX_FILE, type SourceIndex } from '@tessera/env/source-index';

interface SourceMap {
  readonly sources: readonly string[];
  readonly mappings: string;
}

const BASE64 = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';

/** Decodes the variable-length numbers of one segment, as specified by ECMA-426. */
function numbersOf(segment: string): number[] {
  const numbers: number[] = [];
  let [value, shift] = [0, 0];
  for (const character of segment) {
    const digit = BASE64.indexOf(character);
    value |= (digit & 31) << shift;
    shift += 5;
    if (digit >= 32) continue;
    numbers.push(value & 1 ? -(value >>> 1) : value >>> 1);
    [value, shift] = [0, 0];
  }
  return numbers;
}

/** Keeps one mapping per line of our own sources, and one per file of a library. */
function mappingsOf({ sources, mappings }: SourceMap, ids: Map<string, number>): Mapping[] {
  // The build directory can be anywhere, and the part of a path before these folders differs between machines.
  const paths = sources.map((path) => path.replace(/^.*\/(?=node_modules\/)|^.*\/(?=(?:packages|tools)\/)/, ''));
  const kept: Mapping[] = [];
  let [source, sourceLine] = [0, 1];
  for (const [line, segments] of mappings.split(';').entries()) {
    let column = 1;
    for (const segment of segments.split(',')) {
      const [columnDelta = 0, sourceDelta, lineDelta = 0] = numbersOf(segment);
      column += columnDelta;
      if (sourceDelta === undefined) continue;
      source += sourceDelta;
      sourceLine += lineDelta;
      const path = paths[source] ?? '';
      const id = ids.get(path) ?? ids.size;
      ids.set(path, id);
      const keptLine = path.startsWith('node_modules/') ? 0 : sourceLine;
      const last = kept.at(-1);
      if (last?.[2] !== id || last[3] !== keptLine) kept.push([line + 1, column, id, keptLine]);
    }
  }
  return kept;
}

export function replaceSourceMaps(outDir: string): void {
  const ids = new Map<string, number>();
  const bundles: Record<string, string> = {};
  for (const name of readdirSync(outDir).sort()) {
    if (!name.endsWith('.js.map')) continue;
    const map = JSON.parse(readFileSync(join(outDir, name), 'utf8')) as SourceMap;
    bundles[name.slice(0, -'.map'.length)] = encodeMappings(mappingsOf(map, ids));
    rmSync(join(outDir, name));
  }
  const index: SourceIndex = { sources: [...ids.keys()], bundles };
  writeFileSync(join(outDir, SOURCE_INDEX_FILE), JSON.stringify(index));
}
