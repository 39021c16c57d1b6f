/** The charts of the overview page: the last hour of the cluster or of one store. */
import type { JSX } from 'preact';
import type { Load, LoadPoint, Overview } from '../src/api.ts';
import { bytes, latency, percent, perSecond, rate } from './format.ts';
import { useLive } from './live.ts';
import { Select, State } from './parts.tsx';
import { go, type Route } from './route.ts';
import { TimeChart, type Unit } from './time-chart.tsx';

type Field = Exclude<keyof LoadPoint, 'time'>;

interface Chart {
  readonly title: string;
  readonly unit: Unit;
  readonly lines: Readonly<Partial<Record<Field, string>>>;
  readonly current: (point: LoadPoint) => number | undefined;
}

const PERIOD_MS_MIN = 600_000;
/** A point may still lack the heartbeats of some stores, so the caption falls back to this many earlier points. */
const RECENT_POINTS = 3;
const RATE: Unit = { format: perSecond, scaleMin: 1 };
const BYTE_RATE: Unit = { format: (value) => rate(value), scaleMin: 1024, isBytes: true };

export function errorRate({ regionErrors, conflicts = 0, failures = 0 }: LoadPoint): number | undefined {
  return regionErrors === undefined ? undefined : regionErrors + conflicts + failures;
}

const CHARTS: readonly Chart[] = [
  { title: 'Requests', unit: RATE, lines: { requests: 'Requests' }, current: (point) => point.requests },
  {
    title: 'Latency (p99)',
    unit: { format: latency, scaleMin: 1 },
    lines: { p99Ms: 'p99', p50Ms: 'Median' },
    current: (point) => point.p99Ms,
  },
  {
    title: 'Errors',
    unit: RATE,
    lines: { regionErrors: 'Region errors', conflicts: 'Conflicts', failures: 'Failures' },
    current: errorRate,
  },
  {
    title: 'CPU (100 % is one core)',
    unit: { format: percent, scaleMin: 0.1 },
    lines: { cpuCores: 'Event loops' },
    current: (point) => point.cpuCores,
  },
  {
    title: 'Memory',
    unit: { format: bytes, scaleMin: 2 ** 27, isBytes: true },
    lines: { memoryBytes: 'Resident' },
    current: (point) => point.memoryBytes,
  },
];

export function LoadCharts({ route, overview }: { readonly route: Route; readonly overview: Overview }): JSX.Element {
  const store = route.params.get('store') ?? '';
  const live = useLive<Load>(`api/load?store=${Number(store) || 0}`, 10_000);
  const points = live.data?.points ?? [];
  const latest = points.slice(-RECENT_POINTS).findLast(({ requests }) => requests !== undefined);
  const { storeIds, traffic, nowMs } = overview;
  const { read, written } = traffic;
  // The axis of a cluster that has just started is shorter, so that its first minutes are readable.
  const firstMs = points.find(({ requests }) => requests !== undefined)?.time ?? nowMs;
  const periodMs = [Math.min(firstMs, nowMs - PERIOD_MS_MIN), nowMs] as const;
  return (
    <>
      <div class="heading">
        <h2>Last hour</h2>
        <Select
          label="Show"
          value={store}
          options={[
            { value: '', text: 'the cluster' },
            ...storeIds.map((id) => ({ value: String(id), text: `store ${id}` })),
          ]}
          onChange={(value) => go(route, { store: value })}
        />
      </div>
      <State live={live} />
      <div class="charts">
        {CHARTS.map(({ title, unit, lines, current }) => (
          <TimeChart
            key={title}
            title={title}
            unit={unit}
            periodMs={periodMs}
            timesMs={points.map(({ time }) => time)}
            lines={Object.entries(lines).map(([field, label]) => {
              return { label, values: points.map((point) => point[field as Field]) };
            })}
            current={latest && current(latest)}
          />
        ))}
        <TimeChart
          title="Throughput of the cluster"
          unit={BYTE_RATE}
          periodMs={periodMs}
          timesMs={traffic.times}
          lines={[
            { label: 'Read', values: read },
            { label: 'Written', values: written },
          ]}
          current={read.length === 0 ? undefined : (read.at(-1) ?? 0) + (written.at(-1) ?? 0)}
        />
      </div>
    </>
  );
}
