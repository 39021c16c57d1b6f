/**
 * `npm run suite -- applications [SEED] [--seeds N] [--minutes N] [--programs]` compares this checkout with the previous
 * release. Each seed draws two things:
 *
 *   - A concurrent program, which runs in virtual time (`compare-programs.ts`). It fails if it no longer ends, has a new error,
 *     or needs more than twice the round trips or the CPU time.
 *   - An embedded application, which runs on the builds in a memory cgroup, unless `--programs` is given. It fails if it is
 *     killed or has a new error, or if it needs much more CPU time or memory. `APPLICATION` has the JSON of fields that
 *     replace the drawn ones.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Prng } from '@tessera/base';
import { ROOT } from '../../tools/house.ts';
import { Program } from '../integration/program.ts';
import { MemoryCgroup } from '../overload/cgroup.ts';
import { logUniform, MIB } from '../overload/load.ts';
import { extractRelease, PREVIOUS_RELEASE, RELEASES } from '../support/release.ts';
import { runSeeds } from '../support/seeds.ts';
import type { Application, Outcome, Phase } from './application.ts';
import { ProgramRunner, regressionsOf } from './compare-programs.ts';
import { drawProgram } from './draw-program.ts';

/** The tolerances cover the variation between two runs of one build, in which V8 collects garbage at different times. */
const CPU = { factor: 1.5, extraMs: 1000 };
const MEMORY = { factor: 1.3, extraMib: 64 };
/** In a nearly full container, those times also decide whether a build fails, so the release gets further runs to show the same failure. */
const RELEASE_REPEATS = 10;

function drawApplication(prng: Prng): Application {
  const containerMib = prng.pick([512, 768, 1024, 2048]);
  const ownMib = Math.round(((containerMib - 256) * prng.int(0, 75)) / 100);
  const objectMib = Math.round(ownMib * prng.pick([0, 0.1, 0.3]));
  const freeMib = containerMib - 256 - ownMib;
  const kinds: Phase['kind'][] = ['idle', 'sets', 'transactions', 'upserts', 'stream', 'sort', 'groups', 'migration'];
  const phases = Array.from({ length: 3 }, (): Phase => {
    const kind = kinds.splice(prng.int(0, kinds.length), 1)[0] as Phase['kind'];
    if (kind === 'sort' || kind === 'groups') return { kind, count: prng.int(20, 250) * freeMib, valueBytes: 0 };
    const valueBytes = logUniform(prng, 4000, 2 * MIB);
    return { kind, count: Math.min(5000, Math.ceil((freeMib * MIB * prng.int(5, 40)) / 100 / valueBytes)), valueBytes };
  });
  return { containerMib, bufferMib: ownMib - objectMib, objectMib, phases };
}

/** Returns undefined if the process has run out of memory. */
async function outcomeOf(root: string, application: Application): Promise<Outcome | undefined> {
  using cgroup = new MemoryCgroup('application', application.containerMib * MIB);
  const directory = join(top, 'database');
  const args = [root, directory, JSON.stringify(application)];
  const { code, out, err } = await new Program(args, cgroup.within, join(import.meta.dirname, 'application.ts'))
    .finished;
  rmSync(directory, { recursive: true, force: true });
  if (code === null) return undefined;
  assert.equal(code, 0, err);
  return JSON.parse(out) as Outcome;
}

const failuresOf = (outcome: Outcome | undefined): readonly string[] => outcome?.errors ?? ['out of memory'];

/** Returns the failures of `now` that the release has neither in its first run nor in any further one. */
async function newFailures(application: Application, first: Outcome, now: Outcome | undefined): Promise<string[]> {
  let unseen = failuresOf(now).filter((failure) => !first.errors.includes(failure));
  for (let i = 0; i < RELEASE_REPEATS && unseen.length > 0; i++) {
    const again = await outcomeOf(released, application);
    console.log(`  ${release} again: ${JSON.stringify(again) ?? 'killed'}`);
    unseen = unseen.filter((failure) => !failuresOf(again).includes(failure));
  }
  return unseen;
}

async function compare(application: Application): Promise<string> {
  const [before, now] = [await outcomeOf(released, application), await outcomeOf(ROOT, application)];
  console.log(`  ${release}: ${JSON.stringify(before) ?? 'killed'}\n  now:   ${JSON.stringify(now) ?? 'killed'}`);
  assert.ok(!now?.errors.some((error) => error.endsWith('AssertionError')), 'a result is wrong');
  if (before === undefined) return now === undefined ? 'too large' : 'improved';
  assert.deepEqual(await newFailures(application, before, now), [], 'there are new failures');
  if (now === undefined) return 'too large';
  // Refused work costs less than completed work.
  if (now.errors.length < before.errors.length) return 'improved';
  if (now.errors.length > 0) return 'too large';
  for (const [i, ms] of now.cpuMs.entries())
    assert.ok(ms <= (before.cpuMs[i] as number) * CPU.factor + CPU.extraMs, `phase ${i} needs more CPU time`);
  assert.ok(now.peakMib <= before.peakMib * MEMORY.factor + MEMORY.extraMib, 'the application needs more memory');
  return 'equal';
}

const release = PREVIOUS_RELEASE;
const args = process.argv.slice(2).filter((arg) => arg !== '--programs');
const hasApplications = !process.argv.includes('--programs');
const top = mkdtempSync(join(tmpdir(), 'tessera-applications-'));
process.once('exit', () => rmSync(top, { recursive: true, force: true }));
const released = join(top, release);
extractRelease(RELEASES[release], released);
if (hasApplications) {
  for (const cwd of [released, ROOT]) execFileSync(process.execPath, ['tools/package/build.ts'], { cwd });
}
using older = new ProgramRunner(released);
using newer = new ProgramRunner(ROOT);

await runSeeds(
  hasApplications ? 'applications' : 'applications --programs',
  (seed, counts) => {
    const program = drawProgram(seed, new Prng(seed));
    const trace = [`the program of seed ${seed}`];
    const count = (event: string): void => void counts.set(event, (counts.get(event) ?? 0) + 1);
    const run = async (): Promise<void> => {
      const regressions = await regressionsOf(program, older, newer);
      trace.unshift(...program.phases.map((phase, i) => `phase ${i}: ${JSON.stringify(phase)}`));
      if (regressions.length > 0) throw new Error(regressions.join('\n    '));
      count(`${program.location} programs`);
      if (!hasApplications) return;
      const application = { ...drawApplication(new Prng(seed)), ...JSON.parse(process.env['APPLICATION'] ?? '{}') };
      trace.push(`seed ${seed}: ${JSON.stringify(application)}`);
      console.log(trace.at(-1));
      count(await compare(application));
    };
    return { trace, run };
  },
  args,
);
