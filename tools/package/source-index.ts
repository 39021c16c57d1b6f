/** Replaces the source maps of a build with the much smaller index from which profiles take their file names. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliCompressSync } from 'node:zlib';
import { type Mapping, SOURCE_INDEX_FILE, type SourceIndex } from '@tessera/env/source-index';
import type { Segment } from './source-map.ts';

/** Keeps one mapping per line of our own sources, and one per file of a library. */
function mappingsOf(segments: readonly Segment[], ids: Map<string, number>): Mapping[] {
  const kept: Mapping[] = [];
  const paths = new Map<string, string>();
  for (const { line, column, source, sourceLine } of segments) {
    // The build directory can be anywhere, and the part of a path before these folders differs between machines.
    const path = paths.get(source) ?? source.replace(/^.*\/(?=node_modules\/)|^.*\/(?=(?:packages|tools)\/)/, '');
    paths.set(source, path);
    const id = ids.get(path) ?? ids.size;
    ids.set(path, id);
    const keptLine = path.startsWith('node_modules/') ? 0 : sourceLine + 1;
    const last = kept.at(-1);
    if (last?.[2] !== id || last[3] !== keptLine) kept.push([line + 1, column + 1, id, keptLine]);
  }
  return kept;
}

function encodeMappings(sorted: readonly Mapping[]): Buffer {
  const values = [0, 1, 2, 3].flatMap((field) => sorted.map((mapping) => mapping[field] as number));
  return brotliCompressSync(JSON.stringify(values.map((value, i) => value - (values[i - 1] ?? 0))));
}

export function replaceSourceMaps(outDir: string, maps: ReadonlyMap<string, readonly Segment[]>): void {
  const ids = new Map<string, number>();
  const bundles: Record<string, [number, number]> = {};
  const parts: Buffer[] = [];
  let offset = 0;
  for (const [name, segments] of maps) {
    const part = encodeMappings(mappingsOf(segments, ids));
    parts.push(part);
    bundles[name] = [offset, offset + part.length];
    offset += part.length;
    rmSync(join(outDir, `${name}.map`));
  }
  const index: SourceIndex = { sources: [...ids.keys()], bundles };
  const header = brotliCompressSync(JSON.stringify(index));
  const length = Buffer.alloc(4);
  length.writeUInt32BE(header.length);
  writeFileSync(join(outDir, SOURCE_INDEX_FILE), Buffer.concat([length, header, ...parts]));
}
