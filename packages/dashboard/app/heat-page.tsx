/** The heat map page: bytes and keys read and written over the last six hours, by key range. */
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Busy, BusyRange, Heat } from '../src/api.ts';
import { hour, perSecond, rate, time } from './format.ts';
import { type Area, busiest, columnAt, legendOf, paint, placeOf } from './heat-picture.ts';
import type { TableNames } from './key-formats.ts';
import { showBoundary, showRange } from './key-text.ts';
import { useLive } from './live.ts';
import { Choice, State, Table } from './parts.tsx';
import { go, linkTo, type Route } from './route.ts';
import { Sources } from './sources.tsx';
import { useNamesFor } from './tables-page.tsx';

const METRICS = [
  { value: 'writtenBytes', text: 'Bytes written' },
  { value: 'readBytes', text: 'Bytes read' },
  { value: 'writtenKeys', text: 'Keys written' },
  { value: 'readKeys', text: 'Keys read' },
];
const EVERY_MS = 15_000;
/** Number of one-minute columns from which the hottest regions are computed. */
const RECENT_COLUMNS = 10;
/** Maximum number of intervals between the labels of the key axis. */
const AXIS_STEPS = 10;

export function HeatPage({ route }: { readonly route: Route }): JSX.Element {
  const metric = route.params.get('metric') ?? 'writtenBytes';
  const [from, to] = [route.params.get('from') ?? '', route.params.get('to') ?? ''];
  const live = useLive<Heat>(`api/heat?${new URLSearchParams({ metric, from, to })}`, EVERY_MS);
  const { data } = live;
  const isBytes = metric.endsWith('Bytes');
  const names = useNamesFor(data?.keys);
  return (
    <>
      <div class="controls">
        <Choice label="Show" value={metric} options={METRICS} onChange={(value) => go(route, { metric: value })} />
        {from === '' && to === '' ? null : (
          <button type="button" onClick={() => go(route, { from: undefined, to: undefined })}>
            Reset zoom
          </button>
        )}
      </div>
      <State live={live} />
      {from === '' && to === '' ? <HotKeys /> : null}
      {data === undefined ? null : (
        <>
          <Picture
            heat={data}
            names={names}
            isBytes={isBytes}
            onZoom={(start, end) => go(route, { from: start, to: end })}
          />
          <Busiest heat={data} names={names} isBytes={isBytes} />
        </>
      )}
    </>
  );
}

interface PictureProps {
  readonly heat: Heat;
  readonly names: TableNames;
  readonly isBytes: boolean;
  /** Called with the key range to zoom into, in hex. */
  readonly onZoom: (start: string, end: string) => void;
}

function Picture({ heat, names, isBytes, onZoom }: PictureProps): JSX.Element {
  const canvas = useRef<HTMLCanvasElement>(null);
  const [columns, rows] = [heat.rates.length, heat.keys.length - 1];
  const [startMs, endMs] = [heat.startsMs[0] ?? 0, heat.endsMs.at(-1) ?? 0];
  const [area, setArea] = useState<Area>();
  const [anchor, setAnchor] = useState<Area>();
  useEffect(() => {
    if (canvas.current !== null) paint(canvas.current, heat);
  }, [heat]);
  const cell = (column: number, row: number): Area => {
    const [x, y] = [Math.min(Math.max(column, 0), columns - 1), Math.min(Math.max(row, 0), rows - 1)];
    return { column: x, row: y, columnEnd: x + 1, rowEnd: y + 1 };
  };
  const under = (event: PointerEvent): Area => {
    const box = (event.currentTarget as HTMLElement).getBoundingClientRect();
    const [x, y] = [(event.clientX - box.left) / box.width, (event.clientY - box.top) / box.height];
    return cell(columnAt(heat, x), Math.floor(y * rows));
  };
  const zoom = ({ row, rowEnd }: Area): void => {
    // A single row would show nothing useful, so include its neighbours.
    const around = rowEnd - row > 1 ? 0 : Math.ceil(rows / 10);
    onZoom(heat.keys[Math.max(0, row - around)] ?? '', heat.keys[Math.min(rows, rowEnd + around)] ?? '');
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const at = area ?? cell(columns - 1, 0);
    const moves: Readonly<Record<string, () => void>> = {
      ArrowLeft: () => setArea(cell(at.column - 1, at.row)),
      ArrowRight: () => setArea(cell(at.column + 1, at.row)),
      ArrowUp: () => setArea(cell(at.column, at.row - 1)),
      ArrowDown: () => setArea(cell(at.column, at.row + 1)),
      Enter: () => zoom(at),
    };
    const move = moves[event.key];
    if (move === undefined) return;
    event.preventDefault();
    move();
  };
  return (
    <div class="heat">
      <Legend heat={heat} isBytes={isBytes} />
      <KeyAxis heat={heat} names={names} />
      <div
        class="map"
        // biome-ignore lint/a11y/noNoninteractiveTabindex: arrow keys move from cell to cell
        tabIndex={0}
        role="application"
        aria-label="Heat map: use the arrow keys to move and Enter to zoom in"
        aria-describedby="heat-cell"
        onKeyDown={onKeyDown}
        onPointerDown={(event) => {
          event.currentTarget.setPointerCapture(event.pointerId);
          setAnchor(under(event));
          setArea(under(event));
        }}
        onPointerMove={(event) => setArea(anchor === undefined ? under(event) : join(anchor, under(event)))}
        onPointerCancel={() => setAnchor(undefined)}
        onPointerUp={() => {
          if (anchor !== undefined && area !== undefined && area.rowEnd - area.row > 1) zoom(area);
          setAnchor(undefined);
        }}
      >
        <canvas ref={canvas} />
        {area === undefined || rows <= 0 ? null : (
          <i class="cursor" style={frameOf(heat, area)} data-dragging={anchor !== undefined} />
        )}
      </div>
      <p class="times" aria-hidden="true">
        {[0, 0.25, 0.5, 0.75].map((part) => (
          <span key={part}>{hour(startMs + part * (endMs - startMs))}</span>
        ))}
        <span>now</span>
      </p>
      <p id="heat-cell" class="cell" aria-live="polite">
        {area === undefined
          ? 'Hover over a cell to see its key range. Drag to zoom in. Data for the last two minutes is incomplete.'
          : null}
        {area === undefined ? null : (
          <Cell heat={heat} names={names} area={area} isBytes={isBytes} onZoom={() => zoom(area)} />
        )}
      </p>
    </div>
  );
}

/** Labels evenly spaced row boundaries with their keys. */
function KeyAxis({ heat, names }: Pick<PictureProps, 'heat' | 'names'>): JSX.Element {
  const rows = Math.max(1, heat.keys.length - 1);
  const steps = Math.min(rows, AXIS_STEPS);
  const labelled = Array.from({ length: steps + 1 }, (_, i) => Math.round((i * rows) / steps));
  return (
    <ol class="key-axis" aria-label="Key axis">
      {labelled.map((row) => {
        const key = heat.keys[row] ?? '';
        const text = key === '' ? `${row === 0 ? 'first' : 'last'} key` : showBoundary(key, names);
        return (
          <li key={row} style={{ top: `${(100 * row) / rows}%` }} title={text}>
            {key === '' ? <span class="key">{text}</span> : <code class="key">{text}</code>}
          </li>
        );
      })}
    </ol>
  );
}

function Legend({ heat, isBytes }: Pick<PictureProps, 'heat' | 'isBytes'>): JSX.Element {
  const { gradient, rates } = legendOf(heat);
  const labels = rates.map((value) => (isBytes ? rate(value) : perSecond(value)));
  return (
    <div
      class="legend"
      role="img"
      aria-label={`Legend: a logarithmic scale from dark to bright, up to ${labels.at(-1)}`}
    >
      <i style={{ background: gradient }} />
      {labels.map((label, i) => (
        <span key={i}>{label}</span>
      ))}
    </div>
  );
}

function join(a: Area, b: Area): Area {
  return {
    column: Math.min(a.column, b.column),
    row: Math.min(a.row, b.row),
    columnEnd: Math.max(a.columnEnd, b.columnEnd),
    rowEnd: Math.max(a.rowEnd, b.rowEnd),
  };
}

function frameOf(heat: Heat, { column, row, columnEnd, rowEnd }: Area): Record<string, string> {
  const rows = heat.keys.length - 1;
  const [from, to] = [placeOf(heat, column), placeOf(heat, columnEnd)];
  const part = (value: number): string => `${value * 100}%`;
  return {
    left: part(from),
    top: part(row / rows),
    width: part(to - from),
    height: part((rowEnd - row) / rows),
  };
}

function Cell(props: {
  readonly heat: Heat;
  readonly names: TableNames;
  readonly area: Area;
  readonly isBytes: boolean;
  readonly onZoom: () => void;
}): JSX.Element {
  const { heat, names, area, isBytes, onZoom } = props;
  const [start, end] = [heat.keys[area.row] ?? '', heat.keys[area.rowEnd] ?? ''];
  const values = heat.rates.slice(area.column, area.columnEnd).map((column) => {
    return column.slice(area.row, area.rowEnd).reduce((sum, value) => sum + value, 0);
  });
  const mean = values.reduce((sum, value) => sum + value, 0) / Math.max(1, values.length);
  const [fromMs, toMs] = [heat.startsMs[area.column] ?? 0, heat.endsMs[area.columnEnd - 1] ?? 0];
  return (
    <>
      <strong>{rate(mean, isBytes)}</strong> from {time(fromMs, false)} to {time(toMs, false)}:{' '}
      <code>{showRange(start, end, names)}</code> <a href={linkTo('regions', { from: start, to: end })}>Regions</a>{' '}
      <button type="button" onClick={onZoom}>
        Zoom in
      </button>
    </>
  );
}

/** Lists the hot key ranges within regions, which are finer than the rows of the heat map. */
function HotKeys(): JSX.Element | null {
  const live = useLive<Busy>('api/busy', EVERY_MS);
  const { data } = live;
  const names = useNamesFor(data?.ranges.map(({ first }) => first));
  if (data === undefined) return <State live={live} />;
  return (
    <>
      <Sources sources={data.sources} what="hot keys" />
      {data.ranges.length === 0 ? null : (
        <>
          <h2>Hot keys in the last minute</h2>
          <Table label="Hot keys in the last minute" heads={['Keys', 'Requests', 'Share', 'Type', 'Region', 'Stores']}>
            {data.ranges.map((range) => (
              <HotKeyRow key={range.first} range={range} names={names} />
            ))}
          </Table>
          <h2>By region, over time</h2>
        </>
      )}
    </>
  );
}

function HotKeyRow({ range, names }: { readonly range: BusyRange; readonly names: TableNames }): JSX.Element {
  const [first, last] = [showBoundary(range.first, names), showBoundary(range.last, names)];
  const [regionId, ...others] = range.regionIds;
  return (
    <tr>
      <th scope="row">
        <code>{range.first === range.last ? first : `${first} … ${last}`}</code>
      </th>
      <td>{rate(range.rate, false)}</td>
      <td class="short">{Math.round(range.share * 100)} %</td>
      <td>{kindOf(range.reads)}</td>
      <td>
        {regionId === undefined || others.length > 0 ? (
          `${range.regionIds.length} regions`
        ) : (
          <a href={linkTo('regions', { id: regionId })}>region {regionId}</a>
        )}
      </td>
      <td>{range.storeIds.join(', ')}</td>
    </tr>
  );
}

function kindOf(reads: number): string {
  if (reads > 0.95) return 'reads';
  return reads < 0.05 ? 'writes' : `${Math.round(reads * 100)} % reads`;
}

function Busiest({ heat, names, isBytes }: Omit<PictureProps, 'onZoom'>): JSX.Element {
  const rows = busiest(heat, RECENT_COLUMNS, 8);
  return (
    <>
      <h2>Hot regions in the last ten minutes</h2>
      {rows.length === 0 ? <p class="note">No traffic.</p> : null}
      {rows.length === 0 ? null : (
        <Table label="Hot regions" heads={['Keys', 'Traffic', 'Share', 'Regions']}>
          {rows.map(({ row, rowEnd, rate: amount, share }) => {
            const [start, end] = [heat.keys[row] ?? '', heat.keys[rowEnd] ?? ''];
            return (
              <tr key={start}>
                <th scope="row">
                  <code>{showRange(start, end, names)}</code>
                </th>
                <td>{rate(amount, isBytes)}</td>
                <td class="short">{Math.round(share * 100)} %</td>
                <td>
                  <a href={linkTo('regions', { from: start, to: end })}>Regions</a>
                </td>
              </tr>
            );
          })}
        </Table>
      )}
    </>
  );
}
