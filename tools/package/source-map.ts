/** Reads the source maps that esbuild writes. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** A position in a built file, and the position in a source file that it came from. All numbers count from 0. */
export interface Segment {
  readonly line: number;
  column: number;
  /** The path relative to the build directory, or the name of a generated module. */
  readonly source: string;
  readonly sourceLine: number;
  readonly sourceColumn: number;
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

function segmentsOf(outDir: string, name: string): Segment[] {
  const map = JSON.parse(readFileSync(join(outDir, `${name}.map`), 'utf8')) as { sources: string[]; mappings: string };
  const segments: Segment[] = [];
  let [index, sourceLine, sourceColumn] = [0, 0, 0];
  for (const [line, text] of map.mappings.split(';').entries()) {
    let column = 0;
    for (const segment of text.split(',')) {
      const [columnDelta = 0, indexDelta, lineDelta = 0, sourceColumnDelta = 0] = numbersOf(segment);
      column += columnDelta;
      if (indexDelta === undefined) continue;
      index += indexDelta;
      sourceLine += lineDelta;
      sourceColumn += sourceColumnDelta;
      segments.push({ line, column, source: map.sources[index] ?? '', sourceLine, sourceColumn });
    }
  }
  return segments;
}

/** Returns the segments of each built file in a directory, in the order of their positions. */
export function readSourceMaps(outDir: string): Map<string, Segment[]> {
  const names = readdirSync(outDir).filter((name) => name.endsWith('.js.map'));
  return new Map(
    names
      .sort()
      .map((name) => name.slice(0, -'.map'.length))
      .map((name) => [name, segmentsOf(outDir, name)]),
  );
}
