/** A line chart over time, with its most recent value in the caption. */
import type { JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import UPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import { hour, time } from './format.ts';

const HEIGHT = 150;
/** Tick intervals of the axes: round times, and powers of two for bytes. */
const TIME_STEPS = [60, 120, 300, 600, 900, 1800];
const BYTE_STEPS = Array.from({ length: 50 }, (_, i) => 2 ** i);

export interface Unit {
  readonly format: (value: number) => string;
  /** The axis reaches at least this value, so that noise does not look like load. */
  readonly scaleMin: number;
  readonly isBytes?: boolean;
}

interface Props {
  readonly title: string;
  readonly unit: Unit;
  /** The range of the time axis. */
  readonly periodMs: readonly [from: number, to: number];
  readonly timesMs: readonly number[];
  /** An undefined value is a gap. The labels and the unit must not change. */
  readonly lines: readonly { readonly label: string; readonly values: readonly (number | undefined)[] }[];
  readonly current: number | undefined;
}

/** Resolves a colour of the style sheet for the current light or dark theme. */
function colour(name: string): string {
  const probe = document.createElement('i');
  probe.className = `ink-${name}`;
  document.body.append(probe);
  const value = getComputedStyle(probe).color;
  probe.remove();
  return value;
}

/** A value between two gaps has no line, so it is drawn as a dot. */
function isolatedPoints({ data }: UPlot, series: number): number[] {
  const isGap = (i: number): boolean => (data[series]?.[i] ?? null) === null;
  return Array.from(data[0], (_, i) => i).filter((i) => !isGap(i) && isGap(i - 1) && isGap(i + 1));
}

function draw(host: HTMLElement, labels: readonly string[], { format, scaleMin, isBytes }: Unit): UPlot {
  const [text, grid] = [colour('text'), colour('line')];
  const axis = { stroke: text, grid: { stroke: grid, width: 1 }, ticks: { stroke: grid, width: 1, size: 4 } };
  const series = labels.map(
    (label, i): UPlot.Series => ({
      label,
      stroke: colour(`series-${i}`),
      width: 1.5,
      points: { show: false, size: 4, filter: isolatedPoints },
      value: (_, value) => (value === null ? '' : format(value)),
    }),
  );
  return new UPlot(
    {
      width: host.clientWidth,
      height: HEIGHT,
      scales: { y: { range: (_, __, max) => [0, Math.max(scaleMin, (max ?? 0) * 1.1)] } },
      series: [{ label: 'Time', value: (_, value) => (value === null ? '' : time(value * 1000)) }, ...series],
      axes: [
        { ...axis, size: 28, incrs: TIME_STEPS, values: (_, times) => times.map((at) => hour(at * 1000)) },
        { ...axis, size: 76, ...(isBytes && { incrs: BYTE_STEPS }), values: (_, values) => values.map(format) },
      ],
      cursor: { y: false, drag: { x: false, y: false } },
    },
    [[], ...labels.map(() => [])],
    host,
  );
}

export function TimeChart({ title, unit, periodMs, timesMs, lines, current }: Props): JSX.Element {
  const host = useRef<HTMLDivElement>(null);
  const plot = useRef<UPlot>(undefined);
  const update = useRef(() => {});
  update.current = () => {
    const values = lines.map((line) => line.values.map((value) => value ?? null));
    plot.current?.setData([timesMs.map((ms) => ms / 1000), ...values], false);
    plot.current?.setScale('x', { min: periodMs[0] / 1000, max: periodMs[1] / 1000 });
  };
  useEffect(() => {
    const element = host.current;
    if (element === null) return;
    const dark = matchMedia('(prefers-color-scheme: dark)');
    const redraw = (): void => {
      plot.current?.destroy();
      plot.current = draw(
        element,
        lines.map(({ label }) => label),
        unit,
      );
      update.current();
    };
    redraw();
    const observer = new ResizeObserver(() => plot.current?.setSize({ width: element.clientWidth, height: HEIGHT }));
    observer.observe(element);
    dark.addEventListener('change', redraw);
    return () => {
      observer.disconnect();
      dark.removeEventListener('change', redraw);
      plot.current?.destroy();
    };
  }, []);
  useEffect(() => update.current(), [timesMs, lines]);
  return (
    <figure class="chart">
      <figcaption>
        {title} <b>{current === undefined ? '–' : unit.format(current)}</b>
      </figcaption>
      <div ref={host} role="img" aria-label={`Chart: ${title}`} />
    </figure>
  );
}
