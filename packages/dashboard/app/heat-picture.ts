/** Draws a heat map: time runs from left to right, keys from top to bottom, and brighter means more traffic. */
import type { Heat } from '../src/api.ts';

/** The palette runs from dark to bright, so that it also works for colour-blind readers. */
const STOPS: readonly (readonly [number, number, number])[] = [
  [9, 11, 30],
  [59, 15, 112],
  [140, 41, 129],
  [222, 73, 104],
  [254, 159, 109],
  [252, 253, 191],
];

export interface Area {
  readonly column: number;
  readonly row: number;
  readonly columnEnd: number;
  readonly rowEnd: number;
}

function colourOf(share: number): readonly [number, number, number] {
  const place = Math.min(Math.max(share, 0), 1) * (STOPS.length - 1);
  const index = Math.min(Math.floor(place), STOPS.length - 2);
  const [low, high] = [STOPS[index] ?? [0, 0, 0], STOPS[index + 1] ?? [0, 0, 0]];
  const mix = (channel: 0 | 1 | 2): number => low[channel] + (high[channel] - low[channel]) * (place - index);
  return [mix(0), mix(1), mix(2)];
}

/**
 * Returns the horizontal position at which a column starts, from 0 to 1. Older columns are wider than newer ones. The
 * index after the last column maps to 1.
 */
export function placeOf({ startsMs, endsMs }: Heat, column: number): number {
  const [firstMs, lastMs] = [startsMs[0] ?? 0, endsMs.at(-1) ?? 0];
  return ((startsMs[column] ?? lastMs) - firstMs) / Math.max(1, lastMs - firstMs);
}

/** Returns the column at a horizontal position. */
export function columnAt(heat: Heat, place: number): number {
  const behind = heat.startsMs.findIndex((_, column) => placeOf(heat, column) > place);
  return (behind === -1 ? heat.startsMs.length : behind) - 1;
}

/** Returns the rate that gets the brightest colour. */
function peakOf({ rates }: Heat): number {
  return rates.reduce((max, column) => column.reduce((a, b) => Math.max(a, b), max), 1);
}

/** Returns the palette as a CSS gradient, and the rates at evenly spaced points along it. */
export function legendOf(heat: Heat): { readonly gradient: string; readonly rates: readonly number[] } {
  const peak = Math.log1p(peakOf(heat));
  return {
    gradient: `linear-gradient(to right, ${STOPS.map((stop) => `rgb(${stop.join(' ')})`).join(', ')})`,
    rates: [0, 1 / 3, 2 / 3, 1].map((share) => Math.expm1(share * peak)),
  };
}

const MINUTE_MS = 60_000;

/**
 * Paints one pixel per minute and row; the style sheet stretches the canvas. The scale is logarithmic, so that light
 * traffic remains visible next to hot spots.
 */
export function paint(canvas: HTMLCanvasElement, heat: Heat): void {
  const { rates, keys, startsMs, endsMs } = heat;
  const [width, height] = [Math.round(((endsMs.at(-1) ?? 0) - (startsMs[0] ?? 0)) / MINUTE_MS), keys.length - 1];
  canvas.width = Math.max(1, width);
  canvas.height = Math.max(1, height);
  const context = canvas.getContext('2d');
  if (context === null || width === 0 || height <= 0) return;
  const most = peakOf(heat);
  const image = context.createImageData(width, height);
  for (const [i, column] of rates.entries()) {
    const [from, to] = [Math.round(placeOf(heat, i) * width), Math.round(placeOf(heat, i + 1) * width)];
    for (const [y, value] of column.entries()) {
      const [red, green, blue] = colourOf(Math.log1p(value) / Math.log1p(most));
      for (let x = from; x < to; x++) image.data.set([red, green, blue, 255], (y * width + x) * 4);
    }
  }
  context.putImageData(image, 0, 0);
}

/** A run of rows, from `row` to `rowEnd`, with similar traffic. */
export interface BusyKeys {
  readonly row: number;
  readonly rowEnd: number;
  readonly rate: number;
  readonly share: number;
}

/** Adjacent rows whose traffic differs by at most this factor form one hot range. */
const ALIKE = 3;

/** Returns the hottest rows of the last `columns` columns, with their share of the total traffic. */
export function busiest(heat: Heat, columns: number, most: number): BusyKeys[] {
  const recent = heat.rates.slice(-columns);
  const rows = Array.from({ length: heat.keys.length - 1 }, (_, row) => {
    return { row, rate: recent.reduce((sum, column) => sum + (column[row] ?? 0), 0) / Math.max(1, recent.length) };
  });
  const total = rows.reduce((sum, { rate }) => sum + rate, 0);
  const chosen = rows
    .filter(({ rate }) => rate > 0)
    .sort((a, b) => b.rate - a.rate)
    .slice(0, most)
    .sort((a, b) => a.row - b.row);
  const found: { row: number; rowEnd: number; rate: number }[] = [];
  for (const [i, { row, rate }] of chosen.entries()) {
    const [last, before] = [found.at(-1), chosen[i - 1]?.rate ?? 0];
    if (last?.rowEnd === row && Math.max(rate, before) <= ALIKE * Math.min(rate, before)) {
      last.rowEnd++;
      last.rate += rate;
    } else found.push({ row, rowEnd: row + 1, rate });
  }
  return found.sort((a, b) => b.rate - a.rate).map((keys) => ({ ...keys, share: keys.rate / total }));
}
