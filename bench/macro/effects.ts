/**
 * `npm run build && npm run bench -- effects [ROW...]`: the effect of each feature on real processes, compared with the
 * feature switched off, or with a baseline that the row states. It prints the table of effects/README.md.
 *
 * All rows together take about 26 minutes, as does `forecast-tenants` alone. They need Linux, and two of them need a C
 * compiler. `BENCH_MAIN` is the `main.js` of another build.
 */
import { existsSync } from 'node:fs';
import { BenchUnavailable, type Row } from '../harness/row.ts';
import { type Effect, type Figure, MAIN } from './effects/effect.ts';
import { READS } from './effects/reads.ts';
import { REPLICATION } from './effects/replication.ts';
import { SCHEDULING } from './effects/scheduling.ts';
import { STORAGE } from './effects/storage.ts';

const EFFECTS = [...READS, ...SCHEDULING, ...REPLICATION, ...STORAGE];

function format(figure: Figure, quantity: number): string {
  const value = typeof figure === 'number' ? figure : figure[quantity];
  if (value === undefined || !Number.isFinite(value)) throw new Error(`the row has measured ${figure}`);
  return String(value < 100 ? Number(value.toPrecision(3)) : Math.round(value));
}

/** Prints and returns the two cells of each quantity, or undefined if the measurement fails. */
async function cellsOf({ name, measured, baseline, measure }: Effect): Promise<string[][] | undefined> {
  const startMs = performance.now();
  const title = (): string => `${name} (${Math.round((performance.now() - startMs) / 1000)} s)`;
  try {
    await using parts = new AsyncDisposableStack();
    const sides = await measure(parts);
    const cells = [measured].flat().map((_, quantity) => sides.map((figure) => format(figure, quantity)));
    for (const [on, off] of cells) console.log(`${title()}: ${on} with the feature. ${baseline}: ${off}`);
    return cells;
  } catch (error) {
    console.error(`${title()} failed:`, error);
    return undefined;
  }
}

export async function run(wanted: readonly string[]): Promise<Row[]> {
  const names = EFFECTS.map(({ name }) => name);
  const unknown = wanted.find((name) => !names.includes(name));
  if (unknown !== undefined) throw new BenchUnavailable(`it has no row "${unknown}"; the rows are ${names.join(', ')}`);
  if (!existsSync(MAIN)) throw new BenchUnavailable(`${MAIN} does not exist; run npm run build first`);
  const selected = EFFECTS.filter(({ name }) => wanted.length === 0 || wanted.includes(name));
  const results = new Map<string, string[][] | undefined>();
  const lanes = [...Map.groupBy(selected, ({ lane }) => lane).values()];
  await Promise.all(
    lanes.map(async (effects) => {
      for (const effect of effects) results.set(effect.name, await cellsOf(effect));
    }),
  );
  console.log('\n| Feature (row) | What is measured | With it | Baseline | The baseline is |\n|---|---|---|---|---|');
  for (const { name, feature, measured, baseline } of selected) {
    for (const [i, quantity] of [measured].flat().entries()) {
      const cells = results.get(name)?.[i] ?? ['failed', 'failed'];
      const title = i === 0 ? `${feature} (\`${name}\`) ` : '';
      console.log(`| ${title}| ${quantity} | ${cells.join(' | ')} | ${baseline} |`);
    }
  }
  const failed = [...results.keys()].filter((name) => results.get(name) === undefined);
  if (failed.length > 0) throw new Error(`these rows failed: ${failed.join(', ')}`);
  return [];
}
