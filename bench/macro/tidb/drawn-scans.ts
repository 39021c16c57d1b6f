/**
 * Measures the queries of drawn tables from their first execution on, which follows the load without a pause. Each
 * pass runs all queries of a table once, and the clusters run each query one after the other.
 */
import { isDeepStrictEqual } from 'node:util';
import { type Figures, summary } from '../../harness/row.ts';
import type { DrawnTable } from './drawn-tables.ts';
import type { SqlCluster } from './sql-cluster.ts';
import { statementsToLoad } from './tables.ts';

const WORST_COUNT = 5;

/** The figures have one entry for each cluster. An operation is a row that was loaded. */
export interface DrawnScan {
  readonly name: string;
  readonly query: string;
  readonly first: readonly Figures[];
  /** The median of the other executions. */
  readonly later: readonly Figures[];
  /** The distinct results of all executions. There should be one. */
  readonly results: readonly unknown[];
}

export async function measureDrawn(
  clusters: readonly SqlCluster[],
  table: DrawnTable,
  laterCount: number,
): Promise<DrawnScan[]> {
  await Promise.all(clusters.map((cluster) => cluster.sql(...statementsToLoad(table))));
  console.log(`\n${table.name}: ${table.rows} rows, ${table.description}`);
  console.log(
    `${'ns per row'.padEnd(32)}${cells(['first', 'later'].flatMap((when) => headings(when, clusters.length)))}`,
  );
  const runs = Object.entries(table.queries).map(([form, query]) => ({
    name: `${table.name}: ${form}`,
    query,
    executions: clusters.map((): Figures[] => []),
    results: [] as unknown[],
  }));
  for (let pass = 0; pass <= laterCount; pass++) {
    for (const { query, executions, results } of runs) {
      for (const [side, cluster] of clusters.entries()) {
        const [startUs, startMs] = [cluster.cpuUs, performance.now()];
        const result = await cluster.sql(query);
        const [cpuUsPerOp, tookMs] = [(cluster.cpuUs - startUs) / table.rows, performance.now() - startMs];
        executions[side]?.push({ cpuUsPerOp, opsPerSec: (1000 * table.rows) / tookMs, p50Ms: tookMs, p99Ms: tookMs });
        if (!results.some((known) => isDeepStrictEqual(known, result))) results.push(result);
      }
    }
  }
  return runs.map(({ name, query, executions, results }) => {
    const first = executions.map((own) => summary(own.slice(0, 1)));
    const later = executions.map((own) => summary(own.slice(1)));
    console.log(`${name.padEnd(32)}${cells([first, later].flatMap(shown))}`);
    return { name, query, first, later, results };
  });
}

const cells = (texts: readonly string[]): string => texts.map((text) => text.padStart(9)).join('');
const headings = (when: string, sides: number): string[] => (sides === 1 ? [when] : [when, 'peer', 'ratio']);

function shown(sides: readonly Figures[]): string[] {
  const each = sides.map(({ cpuUsPerOp }) => (1000 * cpuUsPerOp).toFixed(0));
  return sides.length === 1 ? each : [...each, costOf(sides).toFixed(2)];
}

/** Returns Tessera's share of the peer's CPU time, or its nanoseconds per row if there is no peer. */
function costOf([ours, peer]: readonly Figures[]): number {
  return (ours as Figures).cpuUsPerOp / (peer?.cpuUsPerOp ?? 0.001);
}

/** Prints the geometric mean and the worst queries, for first executions and for later ones. */
export function printDrawnSummary(scans: readonly DrawnScan[], peerName: string | undefined): void {
  const [digits, unit] = peerName === undefined ? [0, 'ns per row'] : [2, `of the CPU time of ${peerName}`];
  for (const when of ['first', 'later'] as const) {
    const costs = scans.map((scan) => ({ ...scan, cost: costOf(scan[when]) })).sort((a, b) => b.cost - a.cost);
    const mean = Math.exp(costs.reduce((sum, { cost }) => sum + Math.log(cost), 0) / costs.length);
    console.log(`\n${when} executions: ${mean.toFixed(digits)} ${unit} (geometric mean of ${costs.length} queries)`);
    for (const { name, query, cost } of costs.slice(0, WORST_COUNT))
      console.log(`  ${cost.toFixed(digits)} ${name}: ${query.replaceAll(/\s+/g, ' ')}`);
  }
}
