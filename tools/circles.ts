/**
 * Detects import cycles between the files of a package. `node tools/circles.ts` lists them and fails if there are any.
 * Type imports count too, so that the files can be read in some order. In the packages of `FOLDER_LAYERS`, it also
 * checks that a folder imports only from the folders below it.
 */
import { posix } from 'node:path';
import { importsOf, type SourceFile } from './graph.ts';
import { isTest, readText, sourceFiles } from './house.ts';

/**
 * The layers of a package, lowest first. A layer is a folder or a file, given by its path in `src`, and a file belongs to
 * the longest path that contains it. The remaining files directly in `src` are above all layers.
 */
const FOLDER_LAYERS: Readonly<Record<string, readonly string[]>> = {
  'client-core': ['common', 'routing', 'txn', 'watch', 'raw'],
  engine: [
    'column-family.ts',
    'engine-error.ts',
    'key-spans.ts',
    'read-counts.ts',
    'table-summary.ts',
    'write-batch.ts',
    'kv-engine.ts',
    'single-row.ts',
    'lmdb',
    'lsm/common',
    'lsm/log',
    'lsm/table',
    'lsm/blob',
    'lsm/version',
    'lsm/memtable',
    'lsm/options.ts',
    'lsm/run-job.ts',
    'lsm/statistics.ts',
    'lsm/read',
    'lsm/compaction',
    'lsm/write',
    'lsm/repair',
    'lsm',
  ],
  'file-formats': ['formats', 'notation'],
  pd: [
    'common',
    'state',
    'config',
    'users',
    'tls.ts',
    'trust.ts',
    'limits',
    'port',
    'traffic',
    'cluster',
    'placement',
    'schedule',
    'recovery',
    'replication',
    'resource',
    'takeover',

    'metrics',
    'members',
    'context.ts',

    'services',
    'console',
    'http',
  ],
  raftstore: [
    'common',
    'region',
    'peer',
    'store',
    'snapshot',
    'outbound',
    'liveness',
    'admin',
    'apply',
    'lifecycle',
    'inbound',
    'recovery',
    'repair',
  ],
  storage: [
    'common',
    'resource-control',
    'read-pool',
    'causal-ts',
    'flow-control',
    'raw',
    'mvcc',
    'txn',
    'lock-wait',
    'resolved-ts',
    'gc',
    'fence',
    'scheduler',
  ],
  store: [
    'config',
    'tls.ts',
    'core/common',
    'core/metrics',
    'core/users',
    'core/resources',
    'core/store-context.ts',
    'core/raft',
    'core/pd',
    'core/boot',
    'core/coprocessor',
    'core/history',
    'core/deadlock',
    'core/rpc',
    'core/service-host.ts',
    'services/resolved-ts',
    'services/feed',
    'services/log-backup',
    'services/backup',
    'services/import',
    'services/recovery',
    'services/repair',
    'services/space-reclaimer',
    'services/reencryption',
    'services/busy-keys',
    'services/load-split',
    'services/buckets',
    'services/balance',
    'services/metering',
    'services/debug',
    'services/status',
  ],
  tables: ['definition', 'read', 'catalog', 'write', 'query', 'schema', 'table-watch.ts', 'table.ts', 'migration'],
};

/** Returns a message for each import from a higher folder, and for each file whose folder has no layer. */
export function layerViolations(files: readonly SourceFile[], layers = FOLDER_LAYERS): string[] {
  const problems: string[] = [];
  for (const { path, text } of files) {
    const folders = layers[path.split('/')[1] ?? ''];
    if (folders === undefined || !path.startsWith('packages/')) continue;
    const layerOf = (file: string): number => {
      const parts = file.split('/').slice(3);
      for (let length = parts.length; length > 0; length--) {
        const layer = folders.indexOf(parts.slice(0, length).join('/'));
        if (layer >= 0) return layer;
      }
      return parts.length === 1 ? folders.length : -1;
    };
    if (layerOf(path) < 0) {
      problems.push(`${path}: its folder has no layer. Add it to FOLDER_LAYERS in tools/circles.ts.`);
      continue;
    }
    for (const target of relativeImports(path, text)) {
      if (layerOf(target) > layerOf(path)) problems.push(`${path}: imports ${target}, which is in a higher layer`);
    }
  }
  return problems;
}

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
  const files = sources.map((path) => ({ path, text: readText(path) }));
  const circles = circlesOf(files);
  const violations = layerViolations(files);
  for (const violation of violations) console.error(violation);
  for (const circle of circles) console.error(`files import each other in a circle:\n  ${circle.join('\n  ')}`);
  console.log(`${sources.length} files, ${circles.length} circles, ${violations.length} layer violations`);
  process.exitCode = circles.length + violations.length === 0 ? 0 : 1;
}
