/**
 * `npm run suite -- alerts [CONDITION...]` causes each condition on a cluster in virtual time, and has Prometheus evaluate
 * the official alert rules and ours over its scrapes. An official alert without a condition must be listed in README.md.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ROOT, readText } from '../../tools/house.ts';
import { needed, officialFile } from '../support/official-inputs.ts';
import { CONDITIONS } from './conditions.ts';
import { SCRAPE_MS, ScrapedCluster } from './scraped-cluster.ts';

const promtool = needed('PROMTOOL_BIN');
const official = [officialFile('PD', 'alertmanager/pd.rules.yml'), officialFile('TIKV', 'alertmanager/tikv.rules.yml')];
const ruleFiles = [...official, join(ROOT, 'etc/monitoring/alerts.yml')];
const textOf = (files: readonly string[]): string => files.map((file) => readFileSync(file, 'utf8')).join('\n');
const words = new Set(textOf(ruleFiles).match(/\w+/g));

/** Converts the series that the rules read to promtool's notation. */
function inputSeries(scrapes: readonly ReadonlyMap<string, number>[]): object[] {
  const all = new Set(
    scrapes.flatMap((scrape) => [...scrape.keys()].filter((key) => words.has(key.split('{')[0] ?? ''))),
  );
  return [...all].map((series) => ({
    series,
    values: scrapes.map((scrape, i) => scrape.get(series) ?? (scrapes[i - 1]?.has(series) ? 'stale' : '_')).join(' '),
  }));
}

/** Returns promtool's complaint unless exactly `alerts` fire among those of their names, or among all if there is none. */
function evaluate(scrapes: readonly ReadonlyMap<string, number>[], alerts: readonly string[]): string | undefined {
  const interval = `${SCRAPE_MS / 1000}s`;
  const firing = `ALERTS{alertstate="firing",alertname=~"${alerts.join('|') || '.+'}"}`;
  const query = {
    expr: `max by (alertname) (max_over_time(${firing}[1d]))`,
    eval_time: `${((scrapes.length - 1) * SCRAPE_MS) / 1000}s`,
    exp_samples: alerts.map((name) => ({ labels: `{alertname="${name}"}`, value: 1 })),
  };
  const tests = [{ interval, input_series: inputSeries(scrapes), promql_expr_test: [query] }];
  const directory = mkdtempSync(join(tmpdir(), 'tessera-alerts-'));
  try {
    const file = join(directory, 'test.yml');
    writeFileSync(file, JSON.stringify({ rule_files: ruleFiles, evaluation_interval: interval, tests }));
    const { status, stdout, stderr, error } = spawnSync(promtool, ['test', 'rules', file], { encoding: 'utf8' });
    return status === 0 ? undefined : (error?.message ?? stdout + stderr);
  } finally {
    rmSync(directory, { recursive: true });
  }
}

function report(name: string, complaint: string | undefined): void {
  console.log(complaint === undefined ? `ok     ${name}` : `FAILED ${name}\n${complaint}`);
  if (complaint !== undefined) process.exitCode = 1;
}

const caused = Object.values(CONDITIONS).flatMap(({ alerts }) => alerts);
const readme = readText('tests/monitoring/README.md');
const forgotten = [...textOf(official).matchAll(/- alert: (\S+)/g)]
  .map(([, name = '']) => name)
  .filter((name) => !caused.includes(name) && !readme.includes(`\`${name}\``));
report('every official alert has a condition or is explained in the README', forgotten.join(', ') || undefined);

const chosen = process.argv.slice(2);
for (const name of chosen) if (!(name in CONDITIONS)) throw new Error(`unknown condition ${name}`);
for (const [name, condition] of Object.entries(CONDITIONS)) {
  if (chosen.length > 0 && !chosen.includes(name)) continue;
  const scrapes = await ScrapedCluster.run(condition, condition.cause);
  report(`${name}: ${condition.alerts.join(', ') || 'no alert'}`, evaluate(scrapes, condition.alerts));
}
