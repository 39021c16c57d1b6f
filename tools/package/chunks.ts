/**
 * Reduces the number of files that an embedded database loads at its start.
 *
 * esbuild makes one chunk for each set of entry points that reach a module, and counts every dynamic import as an entry
 * point. That gives about a hundred chunks, and Node.js needs a third of the loading time to resolve the imports between
 * them. The modules of a first build are therefore divided into larger groups. In the second build, every entry point that
 * needs one module of a group imports all of them, so that the group becomes one chunk.
 */
import { relative, sep } from 'node:path';
import type { Metafile, Plugin } from 'esbuild';
import { ROOT } from '../house.ts';

const EMBEDDED = 'packages/embedded/src/index.ts';
/** Entry points up to this size, such as those of `ctl` and of helper threads, are one audience. */
const SMALL_BYTES = 200_000;
/** The entry points of the other audiences. An audience loads no group that only other audiences need. */
const AUDIENCES = [
  /^packages\/(engine|storage)\//,
  /^packages\/(client|client-core|tables|kv|kv-format)\//,
  /^packages\/(backup|external-storage)\/|-ssts\.ts$/,
  /^packages\/store\//,
  /^packages\/proto\//,
  /^packages\/(pd|pd-services|access)\//,
];

interface Entry {
  readonly bytes: number;
  /** The modules that it loads at its start. */
  readonly modules: readonly string[];
}

function entriesOf({ outputs }: Metafile): Map<string, Entry> {
  const found = new Map<string, Entry>();
  for (const [output, { entryPoint }] of Object.entries(outputs)) {
    if (entryPoint === undefined) continue;
    const chunks = new Set([output]);
    for (const chunk of chunks) {
      for (const { path, kind } of outputs[chunk]?.imports ?? []) if (kind === 'import-statement') chunks.add(path);
    }
    found.set(entryPoint, {
      bytes: [...chunks].reduce((sum, chunk) => sum + (outputs[chunk]?.bytes ?? 0), 0),
      modules: [...chunks].flatMap((chunk) => Object.keys(outputs[chunk]?.inputs ?? {})),
    });
  }
  return found;
}

/** A module's group is the set of audiences that load it, with one bit for each. */
function groupsOf(entries: ReadonlyMap<string, Entry>): Map<string, number> {
  // Libraries follow their importers. Importing one directly would run code that is only required later.
  const own = entries.get(EMBEDDED)?.modules.filter((path) => path.startsWith('packages/')) ?? [];
  const groups = new Map(own.map((path) => [path, 0]));
  for (const [path, { bytes, modules }] of entries) {
    const isSmall = bytes <= SMALL_BYTES && !path.startsWith('packages/proto/');
    const audience = AUDIENCES.findIndex((pattern) => pattern.test(path));
    if (!isSmall && audience < 0) continue;
    for (const module of modules) {
      const group = groups.get(module);
      // All audiences share the code of the small entry points.
      if (group !== undefined) groups.set(module, isSmall ? -1 : group | (1 << audience));
    }
  }
  return groups;
}

export function mergedChunks(first: Metafile): Plugin {
  const entries = entriesOf(first);
  const groups = groupsOf(entries);
  /** The modules of the groups that an entry point touches, and of those with more audiences, which they may import. */
  const wholeFor = (path: string): string[] => {
    const touched = [...new Set(entries.get(path)?.modules.flatMap((module) => groups.get(module) ?? []))];
    return [...groups].filter(([, group]) => touched.some((bits) => (group & bits) === bits)).map(([module]) => module);
  };
  return {
    name: 'merged-chunks',
    setup(builder) {
      builder.onResolve({ filter: /./ }, async ({ path, kind, resolveDir }) => {
        if (kind !== 'entry-point' && kind !== 'dynamic-import') return undefined;
        const resolved = await builder.resolve(path, { kind: 'import-statement', resolveDir });
        const file = relative(ROOT, resolved.path).replaceAll(sep, '/');
        // esbuild resolves an injected file as an entry point too, and would not follow the `export *` below.
        return entries.has(file) && !file.includes('node_modules/') ? { path: file, namespace: 'entry' } : undefined;
      });
      builder.onLoad({ filter: /./, namespace: 'entry' }, ({ path }) => {
        const imports = wholeFor(path).map((module) => `import './${module}';`);
        return { contents: `export * from './${path}';\n${imports.join('\n')}`, resolveDir: ROOT };
      });
    },
  };
}
