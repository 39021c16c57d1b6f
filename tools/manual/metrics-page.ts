/** Generates the metrics reference from the help texts in the servers' `GET /metrics` output. */
import { code, table } from './markdown.ts';
import { NOT_SERVED } from './metrics-ledger.ts';
import type { ServerInfo } from './servers.ts';

function metricsTable(text: string): string {
  const types = new Map([...text.matchAll(/^# TYPE (\S+) (\S+)$/gm)].map(([, name = '', type = '']) => [name, type]));
  const rows = [...text.matchAll(/^# HELP (\S+) (.*)$/gm)]
    .map(([, name = '', help = '']) => [code(name), types.get(name) ?? '', help])
    // Process metrics come from Node and differ between its versions.
    .filter(([name = '']) => !/^`(?:nodejs|process)_/.test(name))
    .sort(([a = ''], [b = '']) => (a < b ? -1 : 1));
  return table(['Metric', 'Type', 'Description'], rows);
}

/** Lists the metrics that TiKV's and PD's dashboards use but Tessera does not export. */
function ledgerTable(served: string): string {
  const names = new Set([...served.matchAll(/^# TYPE (\S+)/gm)].map(([, name = '']) => name));
  const rows = Object.entries(NOT_SERVED).map(([reason, all]) => {
    const missing = all.split(/\s+/).filter((name) => name !== '' && !names.has(name) && !names.has(`${name}_count`));
    return [reason, missing.map(code).join(' ')];
  });
  return table(['Reason and alternative', 'Metrics'], rows);
}

export function metricsPage({ metrics }: ServerInfo): string {
  return `# Prometheus metrics reference

Metrics that begin with \`tikv_\`, \`pd_\` or \`etcd_\` have the same names as in TiKV and PD, for use with their Grafana dashboards.
Metrics that begin with \`tessera_\` are specific to Tessera. Both servers also export \`process_*\` and \`nodejs_*\` metrics.
For the most important metrics and alerts, see [monitoring](../operations/monitoring.md).

## Store

A store serves these metrics at \`GET /metrics\` on its status port (\`server.status-addr\`).

${metricsTable(metrics.store)}

## Placement driver

PD serves these metrics at \`GET /metrics\` on its client port.

${metricsTable(metrics.pd)}

## Unsupported TiKV and PD metrics

The Grafana dashboards of TiKV and PD also use the following metrics. Tessera does not export them, so their panels are empty.

${ledgerTable(metrics.store + metrics.pd)}
`;
}
