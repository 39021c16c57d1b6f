/**
 * Renders a registry in the Prometheus text format, with pauses. Several gauges and counters have series for each
 * store, and prom-client would render the tens of thousands of a large cluster in one pass.
 */
import type { WorkClass } from '@tessera/env';
import { Counter, Gauge, type Registry } from 'prom-client';

type Labels = Partial<Record<string, string | number>>;

/** Also drops the series whose `store` label is the ID of a store that `isKnown` rejects. */
export async function render(
  registry: Registry,
  work: WorkClass,
  isKnown: (storeId: number) => boolean,
): Promise<string> {
  const parts: string[] = [];
  for (const { name, help } of registry.getMetricsAsArray()) {
    // A service's gauge is removed when leadership ends, which may happen during a pause.
    const metric = registry.getSingleMetric(name);
    if (metric instanceof Counter || metric instanceof Gauge) {
      const lines = await work.map((await metric.get()).values, ({ labels, value }) => {
        const storeId = Number(labels['store'] || Number.NaN);
        if (Number.isNaN(storeId) || isKnown(storeId)) return `\n${name}${labelsText(labels)} ${valueText(value)}`;
        metric.remove(labels);
        return '';
      });
      const type = metric instanceof Counter ? 'counter' : 'gauge';
      parts.push(`# HELP ${name} ${escaped(help, /[\\\n]/g)}\n# TYPE ${name} ${type}${lines.join('')}`);
    } else if (metric !== undefined) parts.push(await registry.getSingleMetricAsString(name));
    await work.yield();
  }
  return `${parts.join('\n\n')}\n`;
}

function labelsText(labels: Labels): string {
  const pairs = labelPairs(labels);
  return pairs === '' ? '' : `{${pairs}}`;
}

/** Formats labels without the braces. */
export function labelPairs(labels: Labels): string {
  return Object.keys(labels)
    .map((key) => `${key}="${escaped(String(labels[key]), /[\\\n"]/g)}"`)
    .join();
}

function escaped(text: string, special: RegExp): string {
  return text.replace(special, (found) => (found === '\n' ? '\\n' : `\\${found}`));
}

function valueText(value: number): string {
  return Number.isFinite(value) || Number.isNaN(value) ? String(value) : `${value < 0 ? '-' : '+'}Inf`;
}
