/** The page on metrics, from what `GET /metrics` says of each. */
import { code, table } from './markdown.ts';
import { NOT_SERVED } from './metrics-ledger.ts';
import type { Told } from './servers.ts';

function metricsTable(text: string): string {
  const types = new Map([...text.matchAll(/^# TYPE (\S+) (\S+)$/gm)].map(([, name = '', type = '']) => [name, type]));
  const rows = [...text.matchAll(/^# HELP (\S+) (.*)$/gm)]
    .map(([, name = '', help = '']) => [code(name), types.get(name) ?? '', help])
    // Those of the process are Node's, and differ between its versions.
    .filter(([name = '']) => !/^`(?:nodejs|process)_/.test(name))
    .sort(([a = ''], [b = '']) => (a < b ? -1 : 1));
  return table(['metric', 'type', 'meaning'], rows);
}

/** What others' boards draw and nobody serves. */
function ledgerTable(served: string): string {
  const names = new Set([...served.matchAll(/^# TYPE (\S+)/gm)].map(([, name = '']) => name));
  const rows = Object.entries(NOT_SERVED).map(([reason, all]) => {
    const missing = all.split(/\s+/).filter((name) => name !== '' && !names.has(name) && !names.has(`${name}_count`));
    return [reason, missing.map(code).join(' ')];
  });
  return table(['why not', 'metrics'], rows);
}

export function metricsPage({ metrics }: Told): string {
  return `# Metrics

For Prometheus. Names that begin with \`tikv_\`, \`pd_\` or \`etcd_\` are those of TiKV and PD, so that their dashboards work; \`tessera_\` are our own. Both programs also
have \`process_*\` and \`nodejs_*\`. What to look at first: [monitoring](../operations/monitoring.md).

## Store

\`GET /metrics\` on the status port (\`server.status-addr\`).

${metricsTable(metrics.store)}

## Placement driver

\`GET /metrics\` on the client port.

${metricsTable(metrics.pd)}

## What boards of TiKV and PD draw beside

These have no data here.

${ledgerTable(metrics.store + metrics.pd)}
`;
}
