/**
 * A flame graph. The width of a frame is its share of the total, and callers are drawn above their callees. Frames are
 * buttons, so they work with keyboards and screen readers. Frames too narrow to click are omitted.
 */
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import type { Frame } from '../src/api.ts';
import { bytes } from './format.ts';
import { plural } from './plural.ts';
import { adjust, go, type Route } from './route.ts';

/** Minimum width of a frame, as a fraction of the visible width. */
const LEAST_SHARE = 0.002;
const DEPTH_MAX = 100;

interface Box {
  readonly frame: Frame;
  readonly path: readonly Frame[];
  readonly left: number;
  readonly width: number;
}

/** Follows `names` down from the root and returns the frames up to the first name that is missing. */
function follow(root: Frame, names: readonly string[]): readonly Frame[] {
  const path = [root];
  for (const name of names) {
    const next = path.at(-1)?.children?.find((child) => child.name === name);
    if (next === undefined) break;
    path.push(next);
  }
  return path;
}

/** Computes the boxes of each level below `path`, whose last frame fills the width. */
function layOut(path: readonly Frame[]): Box[][] {
  const top = path.at(-1);
  if (top === undefined) return [];
  const lines: Box[][] = [path.map((frame, i) => ({ frame, path: path.slice(0, i + 1), left: 0, width: 1 })).slice(-1)];
  while (lines.length < DEPTH_MAX) {
    const line: Box[] = [];
    for (const box of lines.at(-1) ?? []) {
      let { left } = box;
      for (const frame of box.frame.children ?? []) {
        const width = top.value === 0 ? 0 : frame.value / top.value;
        if (width >= LEAST_SHARE) line.push({ frame, path: [...box.path, frame], left, width });
        left += width;
      }
    }
    if (line.length === 0) break;
    lines.push(line);
  }
  return lines;
}

/** Derives the hue from the name, so that a function has the same colour everywhere. */
function hueOf(name: string): number {
  let hash = 0;
  for (const char of name) hash = (hash * 31 + (char.codePointAt(0) ?? 0)) % 9973;
  return 10 + (hash % 50);
}

/** Returns the self time (or self memory) of each function, summed over all call sites. */
function ownValues(root: Frame): { readonly name: string; readonly value: number }[] {
  const own = new Map<string, number>();
  const stack = [root];
  for (let frame = stack.pop(); frame !== undefined; frame = stack.pop()) {
    const children = frame.children ?? [];
    const value = frame.value - children.reduce((sum, child) => sum + child.value, 0);
    own.set(frame.name, (own.get(frame.name) ?? 0) + value);
    stack.push(...children);
  }
  return [...own].map(([name, value]) => ({ name, value })).sort((a, b) => b.value - a.value);
}

export function FlameGraph(props: {
  readonly route: Route;
  readonly root: Frame;
  /** The end of the displayed period. A zoom writes it into the URL, because a later period may lack the frame. */
  readonly untilMs: number | undefined;
  readonly isBytes: boolean;
}): JSX.Element {
  const { route, root, untilMs, isBytes } = props;
  /** The names from the root to the zoomed frame, each after a line break. They remain valid when the data is refreshed. */
  const zoom = route.params.get('zoom') ?? '';
  const path = useMemo(() => follow(root, zoom.split('\n').slice(1)), [root, zoom]);
  const setPath = (to: readonly Frame[]): void =>
    go(route, {
      ...(to.length > 1 && untilMs !== undefined && { until: new Date(untilMs).toJSON() }),
      zoom: to
        .slice(1)
        .map(({ name }) => `\n${name}`)
        .join(''),
    });
  const wanted = route.params.get('find') ?? '';
  const lines = useMemo(() => layOut(path), [path]);
  const own = useMemo(
    () =>
      ownValues(root)
        .filter(({ value }) => value > 0)
        .slice(0, 10),
    [root],
  );
  const amount = (value: number): string => {
    const share = `${((value / (root.value || 1)) * 100).toFixed(1)} %`;
    return isBytes ? `${bytes(value)}, ${share}` : share;
  };
  const find = wanted.toLowerCase();
  return (
    <>
      <div class="controls">
        <span class="field">
          <label for="flame-find">Find function</label>
          <input
            id="flame-find"
            value={wanted}
            onInput={(event) => adjust(route, { find: event.currentTarget.value })}
          />
        </span>
        {path.slice(0, -1).map((frame, i) => (
          <button key={i} type="button" onClick={() => setPath(path.slice(0, i + 1))}>
            {frame.name || 'all'}
          </button>
        ))}
      </div>
      <section class="flame" aria-label={`Flame graph, ${plural(lines.length, 'level')}`}>
        {lines.map((line, depth) => (
          <div key={depth} class="line">
            {line.map(({ frame, path: to, left, width }) => (
              <button
                key={`${left} ${frame.name}`}
                type="button"
                title={`${frame.name}: ${amount(frame.value)}`}
                class={find !== '' && frame.name.toLowerCase().includes(find) ? 'found' : ''}
                style={{ left: `${left * 100}%`, width: `${width * 100}%`, '--hue': hueOf(frame.name) }}
                onClick={() => setPath(to)}
              >
                {frame.name || 'all'}
              </button>
            ))}
          </div>
        ))}
      </section>
      <h2>Top functions by self {isBytes ? 'memory' : 'time'}</h2>
      <ol>
        {own.map(({ name, value }) => (
          <li key={name}>
            <code>{name || 'all'}</code> {amount(value)}
          </li>
        ))}
      </ol>
    </>
  );
}
