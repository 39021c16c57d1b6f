/**
 * Detects import cycles between the files of a package. `node tools/circles.ts` lists them and fails if there are any.
 * Type imports count too, so that the files can be read in some order.
 */
import { posix } from 'node:path';
import { importsOf, type SourceFile } from './graph.ts';
import { isTest, readText, sourceFiles } from './house.ts';

/** Returns the sorted groups of files that reach each other through relative imports. */
export function circlesOf(files: readonly SourceFile[]): string[][] {
  const imports = new Map(files.map(({ path, text }) => [path, relativeImports(path, text)]));
  // Tarjan's algorithm for strongly connected components.
  const order = new Map<string, number>();
  const lowest = new Map<string, number>();
  const open: string[] = [];
  const circles: string[][] = [];
  const visit = (path: string): number => {
    const index = order.size;
    order.set(path, index);
    lowest.set(path, index);
    open.push(path);
    for (const target of imports.get(path) ?? []) {
      if (!imports.has(target)) continue;
      const reached = order.has(target)
        ? open.includes(target)
          ? (order.get(target) ?? index)
          : index
        : visit(target);
      lowest.set(path, Math.min(lowest.get(path) ?? index, reached));
    }
    if (lowest.get(path) === index) {
      const circle = open.splice(open.indexOf(path));
      if (circle.length > 1) circles.push(circle.sort());
    }
    return lowest.get(path) ?? index;
  };
  for (const { path } of files) if (!order.has(path)) visit(path);
  return circles;
}

function relativeImports(path: string, text: string): string[] {
  return importsOf(text)
    .filter((specifier) => specifier.startsWith('.'))
    .map((specifier) => posix.join(posix.dirname(path), specifier));
}

if (import.meta.main) {
  const sources = sourceFiles().filter((path) => !isTest(path));
  const circles = circlesOf(sources.map((path) => ({ path, text: readText(path) })));
  for (const circle of circles) console.error(`files import each other in a circle:\n  ${circle.join('\n  ')}`);
  console.log(`${sources.length} files, ${circles.length} circles`);
  process.exitCode = circles.length === 0 ? 0 : 1;
}
