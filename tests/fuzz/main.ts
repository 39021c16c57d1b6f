/**
 * The fuzzer's command line; see README.md.
 *
 *   npm run fuzz -- SEED [--verbose]     runs or replays one episode
 *   npm run fuzz -- SEED --minutes N     runs the seeds from SEED on, and continues after a finding
 *
 * A long run executes its episodes in a child process, so that it survives an endless loop and an exhausted heap.
 */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { parseArgs } from 'node:util';
import type { EpisodeReport } from './episode.ts';

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    minutes: { type: 'string' },
    verbose: { type: 'boolean', default: false },
    'iteration-ms': { type: 'string', default: '3000' },
    large: { type: 'boolean', default: false },
    only: { type: 'string', default: '' },
    child: { type: 'boolean', default: false },
  },
});
const firstSeed = Number(positionals[0] ?? Date.now() % 1_000_000_000);
const iterationMsMax = Number(flags['iteration-ms']);
const minutes = Number(flags.minutes ?? 0);
if (!Number.isSafeInteger(firstSeed) || !(iterationMsMax > 0) || !(minutes >= 0)) {
  console.error('usage: npm run fuzz -- SEED [--minutes N] [--only REGEX] [--large] [--iteration-ms N] [--verbose]');
  process.exit(2);
}

const replayOptions = `${flags.only && ` --only '${flags.only}'`}${flags.large ? ' --large' : ''}`;

const REPEATS_MAX = 100_000;
/** An episode takes about a second. One that takes this long in real time is treated as an endless loop. */
const EPISODE_MS_MAX = 5 * 60_000;

type ChildLine = { readonly seed: number } & ({ readonly report: EpisodeReport } | { readonly finding: string });

async function runOne(seed: number): Promise<ChildLine> {
  const { runEpisode } = await import('./episode.ts');
  const trace = flags.verbose ? { trace: console.log } : {};
  return await runEpisode({
    seed,
    only: flags.only,
    isLarge: flags.large,
    iterationMsMax,
    repeatsMax: REPEATS_MAX,
    ...trace,
  }).then(
    (report) => ({ seed, report }),
    (error: Error) => ({ seed, finding: error.message }),
  );
}

class Summary {
  episodes = 0;
  findings = 0;
  #requests = 0;
  #accepted = 0;
  #longestMs = 0;
  #longestSeed = 0;
  readonly #contained = new Set<string>();

  add(line: ChildLine): void {
    this.episodes++;
    if ('finding' in line) {
      this.findings++;
      console.log(`FINDING ${line.finding}\n  replay: npm run fuzz -- ${line.seed} --verbose${replayOptions}`);
      return;
    }
    const { requests, accepted, longestIterationMs, contained } = line.report;
    this.#requests += requests;
    this.#accepted += accepted;
    if (longestIterationMs > this.#longestMs) [this.#longestMs, this.#longestSeed] = [longestIterationMs, line.seed];
    for (const stack of contained) {
      const [message = '', origin = '', caller = ''] = stack.split('\n').map((part) => part.trim());
      if (this.#contained.has(origin + caller)) continue;
      this.#contained.add(origin + caller);
      console.log(`note: seed ${line.seed}: a request failed with ${message.slice(0, 200)} ${origin} ${caller}`);
    }
  }

  toString(): string {
    const requests = `${this.#requests} requests (${this.#accepted} accepted)`;
    const longest = `longest iteration ${Math.round(this.#longestMs)} ms (seed ${this.#longestSeed})`;
    return `${this.episodes} episodes, ${requests}, ${longest}, ${this.findings} findings`;
  }
}

/** Runs seeds in one child process until the time is over or the child exits. */
async function supervise(summary: Summary, endMs: number): Promise<void> {
  const seed = `${firstSeed + summary.episodes}`;
  const args = [
    '--expose-gc',
    import.meta.filename,
    seed,
    '--child',
    '--iteration-ms',
    `${iterationMsMax}`,
    '--only',
    flags.only,
  ];
  if (flags.large) args.push('--large');
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  const watchdog = setTimeout(() => child.kill('SIGKILL'), EPISODE_MS_MAX);
  let isExpectedEnd = false;
  for await (const text of createInterface({ input: child.stdout })) {
    const line = JSON.parse(text) as ChildLine;
    watchdog.refresh();
    summary.add(line);
    // After a finding, the remains of the failed cluster could disturb the next episode.
    isExpectedEnd = 'finding' in line || performance.now() >= endMs;
    if (isExpectedEnd) break;
  }
  clearTimeout(watchdog);
  child.kill('SIGKILL');
  if (isExpectedEnd) return;
  const failed = firstSeed + summary.episodes;
  summary.add({ seed: failed, finding: `seed ${failed}: the process crashed or did not finish the episode` });
}

if (flags.child) {
  for (let seed = firstSeed; ; seed++) console.log(JSON.stringify(await runOne(seed)));
}
const summary = new Summary();
if (flags.minutes === undefined) summary.add(await runOne(firstSeed));
else {
  const endMs = performance.now() + minutes * 60_000;
  while (performance.now() < endMs) await supervise(summary, endMs);
}
console.log(`${summary}`);
process.exit(summary.findings === 0 ? 0 : 1);
