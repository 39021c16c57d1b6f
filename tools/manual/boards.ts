/**
 * `node tools/manual/boards.ts FILE...` lists the panels of TiKV's and PD's published Grafana dashboards that have no
 * data in Tessera, with the reason for each. It fails if the metrics ledger has no reason for an empty panel.
 */
import { readFileSync } from 'node:fs';
import { REASONS } from './metrics-ledger.ts';
import { baseName, servedMetrics } from './monitoring.ts';

interface Panel {
  readonly title?: string;
  readonly targets?: readonly { readonly expr?: string }[];
  readonly panels?: readonly Panel[];
  readonly rows?: readonly Panel[];
}

export interface EmptyPanel {
  readonly title: string;
  readonly metrics: readonly string[];
}

const METRIC = /\b(?:tikv|pd|etcd|tso|raft_engine)_\w+/g;

function* panelsOf({ panels = [], rows = [] }: Panel): Generator<Panel> {
  for (const panel of [...panels, ...rows]) {
    yield panel;
    yield* panelsOf(panel);
  }
}

/** Returns the panels whose queries use no exported metric. `board` is the JSON that Grafana exports. */
export function emptyPanels(board: string, served: ReadonlySet<string>): EmptyPanel[] {
  return [...panelsOf(JSON.parse(board) as Panel)].flatMap(({ title = '', targets = [] }) => {
    // Names in braces and after `by` are labels, not metrics.
    const queries = targets.map(({ expr = '' }) => expr.replace(/\{[^}]*\}|\bby\s*\([^)]*\)/g, ' '));
    const metrics = [...new Set(queries.flatMap((query) => query.match(METRIC) ?? []))];
    const isServed = (name: string): boolean => served.has(name) || served.has(baseName(name));
    return metrics.length === 0 || metrics.some(isServed) ? [] : [{ title, metrics }];
  });
}

function report(path: string): number {
  const served = servedMetrics();
  const panels = emptyPanels(readFileSync(path, 'utf8'), served);
  let unexplained = 0;
  for (const { title, metrics } of panels) {
    const reason = metrics
      .map((name) => REASONS.get(name) ?? REASONS.get(baseName(name)))
      .find((text) => text !== undefined);
    if (reason === undefined) unexplained++;
    console.log(`${title}: ${reason ?? `NO REASON for ${metrics.join(' ')}`}`);
  }
  console.log(`${path}: ${panels.length} panels without data, ${unexplained} of them without a reason\n`);
  return unexplained;
}

if (import.meta.main) {
  const unexplained = process.argv.slice(2).reduce((sum, path) => sum + report(path), 0);
  if (unexplained > 0) process.exitCode = 1;
}
