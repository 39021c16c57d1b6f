/**
 * esbuild turns every top-level `const` and `class` into a `var`, which V8 must load and check at each use. This turns ours
 * back into constants, which it compiles into the code.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Segment } from './source-map.ts';

const OWN_SOURCE = /\/packages\/.*\.ts$/;
const DECLARATION = /^(export )?(const|(abstract )?class) /;
/** A module that is loaded lazily has its declarations without values. */
const VARIABLE = /var(?: [\w$]+=|[[{])/y;

/** Rewrites the built files, and moves their segments along. */
export function restoreConstants(outDir: string, maps: ReadonlyMap<string, readonly Segment[]>): void {
  const sources = new Map<string, readonly string[]>();
  const isDeclaration = ({ source, sourceLine, sourceColumn }: Segment): boolean => {
    if (sourceColumn > 'export abstract '.length || !OWN_SOURCE.test(source) || /:|node_modules/.test(source))
      return false;
    if (!sources.has(source)) sources.set(source, readFileSync(resolve(outDir, source), 'utf8').split('\n'));
    const found = DECLARATION.exec(sources.get(source)?.[sourceLine] ?? '');
    return found !== null && sourceColumn < found[0].length;
  };
  for (const [name, segments] of maps) {
    const lines = readFileSync(join(outDir, name), 'utf8').split('\n');
    let [lastLine, shift] = [-1, 0];
    for (const segment of segments) {
      if (segment.line !== lastLine) [lastLine, shift] = [segment.line, 0];
      const text = lines[segment.line] ?? '';
      const at = (VARIABLE.lastIndex = segment.column += shift);
      if (!VARIABLE.test(text) || !isDeclaration(segment)) continue;
      lines[segment.line] = `${text.slice(0, at)}const${text.slice(at + 'var'.length)}`;
      shift += 'const'.length - 'var'.length;
    }
    writeFileSync(join(outDir, name), lines.join('\n'));
  }
}
