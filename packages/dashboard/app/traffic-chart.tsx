/** A chart of read and write throughput over the last six hours. */
import type { JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import UPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import type { Overview } from '../src/api.ts';
import { bytes, hour, rate, time } from './format.ts';

const HEIGHT = 180;
/** Tick intervals of the axes: round times, and powers of two for bytes. */
const TIME_STEPS = [60, 300, 900, 1800, 3600];
const BYTE_STEPS = Array.from({ length: 50 }, (_, i) => 2 ** i);

/** Resolves a colour of the style sheet for the current light or dark theme. */
function colour(name: string): string {
  const probe = document.createElement('i');
  probe.className = `ink-${name}`;
  document.body.append(probe);
  const value = getComputedStyle(probe).color;
  probe.remove();
  return value;
}

function draw(host: HTMLElement): UPlot {
  const [text, grid] = [colour('text'), colour('line')];
  const axis = { stroke: text, grid: { stroke: grid, width: 1 }, ticks: { stroke: grid, width: 1 } };
  const series = (label: string, stroke: string): UPlot.Series => ({
    label,
    stroke,
    width: 1.5,
    points: { show: false },
    value: (_, value) => (value === null ? '–' : rate(value)),
  });
  return new UPlot(
    {
      width: host.clientWidth,
      height: HEIGHT,
      scales: { y: { range: (_, __, max) => [0, Math.max(1024, max * 1.1)] } },
      series: [
        { label: 'Time', value: (_, value) => (value === null ? '–' : time(value * 1000, false)) },
        series('Read', colour('read')),
        series('Written', colour('written')),
      ],
      axes: [
        { ...axis, incrs: TIME_STEPS, values: (_, times) => times.map((at) => hour(at * 1000)) },
        { ...axis, incrs: BYTE_STEPS, size: 80, values: (_, values) => values.map((value) => `${bytes(value)}/s`) },
      ],
      cursor: { y: false, drag: { x: false, y: false } },
    },
    [[], [], []],
    host,
  );
}

export function TrafficChart({ traffic }: { readonly traffic: Overview['traffic'] }): JSX.Element {
  const host = useRef<HTMLDivElement>(null);
  const plot = useRef<UPlot>(undefined);
  useEffect(() => {
    const element = host.current;
    if (element === null) return;
    const dark = matchMedia('(prefers-color-scheme: dark)');
    const redraw = (): void => {
      const data = plot.current?.data;
      plot.current?.destroy();
      plot.current = draw(element);
      if (data !== undefined) plot.current.setData(data);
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
  useEffect(() => {
    plot.current?.setData([traffic.times.map((ms) => ms / 1000), [...traffic.read], [...traffic.written]]);
  }, [traffic]);
  return (
    <div class="chart" ref={host} role="img" aria-label="Bytes read and written per second over the last six hours" />
  );
}
