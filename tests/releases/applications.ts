/**
 * `npm run suite -- applications [SEED] [--minutes N]` runs drawn applications on the build of this checkout and on that of
 * the previous release, or of the one in `RELEASE`, each in a memory cgroup. A seed fails if this checkout is killed or has
 * an error that the release does not have, or if it needs much more CPU time or memory. `APPLICATION` has the JSON of
 * fields that replace the drawn ones.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Prng } from '@tessera/base';
import { ROOT } from '../../tools/house.ts';
import { Program } from '../integration/program.ts';
import { MemoryCgroup } from '../overload/cgroup.ts';
import { logUniform, MIB } from '../overload/load.ts';
import { buildRelease, PREVIOUS_RELEASE, RELEASES } from '../support/release.ts';
import { runSeeds } from '../support/seeds.ts';
import type { Application, Outcome, Phase } from './application.ts';

/** The tolerances cover the variation between two runs of one build, in which V8 collects garbage at different times. */
const CPU = { factor: 1.5, extraMs: 1000 };
const MEMORY = { factor: 1.3, extraMib: 64 };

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

async function compare(application: Application): Promise<string> {
  const [before, now] = [await outcomeOf(released, application), await outcomeOf(ROOT, application)];
  console.log(`  ${release}: ${JSON.stringify(before) ?? 'killed'}\n  now:   ${JSON.stringify(now) ?? 'killed'}`);
  assert.ok(!now?.errors.some((error) => error.endsWith('AssertionError')), 'a result is wrong');
  if (before === undefined) return now === undefined ? 'too large' : 'improved';
  assert.ok(now !== undefined, 'the application has run out of memory');
  assert.deepEqual(
    now.errors.filter((error) => !before.errors.includes(error)),
    [],
    'there are new errors',
  );
  // Refused work costs less than completed work.
  if (before.errors.length > 0) return now.errors.length < before.errors.length ? 'improved' : 'too large';
  for (const [i, ms] of now.cpuMs.entries())
    assert.ok(ms <= (before.cpuMs[i] as number) * CPU.factor + CPU.extraMs, `phase ${i} needs more CPU time`);
  assert.ok(now.peakMib <= before.peakMib * MEMORY.factor + MEMORY.extraMib, 'the application needs more memory');
  return 'equal';
}

const release = (process.env['RELEASE'] ?? PREVIOUS_RELEASE) as keyof typeof RELEASES;
assert.ok(Object.hasOwn(RELEASES, release), `RELEASE must be one of ${Object.keys(RELEASES).join(', ')}`);
const top = mkdtempSync(join(tmpdir(), 'tessera-applications-'));
process.once('exit', () => rmSync(top, { recursive: true, force: true }));
const released = join(top, release);
buildRelease(RELEASES[release], released);

await runSeeds('applications', (seed, counts) => {
  const application = { ...drawApplication(new Prng(seed)), ...JSON.parse(process.env['APPLICATION'] ?? '{}') };
  const trace = [`seed ${seed}: ${JSON.stringify(application)}`];
  const run = async (): Promise<void> => {
    console.log(trace[0]);
    const verdict = await compare(application);
    counts.set(verdict, (counts.get(verdict) ?? 0) + 1);
  };
  return { trace, run };
});
