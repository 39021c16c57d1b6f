/** Checks that the dashboard and the alert rules in etc/monitoring use only metrics that the servers export. */
import { readText } from '../house.ts';
import { NOT_SERVED } from './metrics-ledger.ts';

const FILES = ['etc/monitoring/grafana-tessera.json', 'etc/monitoring/alerts.yml'] as const;
/** This page is generated from the servers, and another check ensures that it is up to date. */
const PAGE = 'docs/reference/metrics.md';
/** The suffixes of a histogram's series. */
const SERIES = /_(bucket|sum|count)$/;
const METRIC = /\b(?:tikv|pd|etcd|tessera|raft_engine)_\w+/g;

export function servedMetrics(): ReadonlySet<string> {
  return new Set([...readText(PAGE).matchAll(/^\| `(\w+)` \|/gm)].map(([, name = '']) => name));
}

/** Returns the metric name of a series by removing a histogram suffix. */
export function baseName(series: string): string {
  return series.replace(SERIES, '');
}

/** Reports ledger entries that are in fact exported, and reasons that recommend a metric that is not. */
export function ledgerProblems(
  ledger: Readonly<Record<string, string>> = NOT_SERVED,
  served: ReadonlySet<string> = servedMetrics(),
): string[] {
  return Object.entries(ledger).flatMap(([reason, names]) => {
    const wrong = names.split(/\s+/).filter((name) => served.has(name));
    const named = [...reason.matchAll(/`(\w+)`/g)].map(([, name = '']) => name);
    const missing = named.filter((name) => name.search(METRIC) === 0 && !served.has(name));
    return [
      ...wrong.map((name) => `the ledger has ${name}, which is served`),
      ...missing.map((name) => `the ledger recommends ${name}, which is not served`),
    ];
  });
}

export function monitoringProblems(files: readonly string[] = FILES): string[] {
  const served = servedMetrics();
  return files.flatMap((path) => {
    const used = new Set(readText(path).match(METRIC));
    if (used.size === 0) return [`${path}: uses no metric`];
    return [...used]
      .filter((name) => !served.has(name) && !served.has(baseName(name)))
      .map((name) => `${path}: no server exports ${name}`);
  });
}
