import assert from 'node:assert/strict';
import { test } from 'node:test';
import { memoryLaunch, missingSettings } from './memory-launch.ts';

const MIB = 1024 * 1024;

test('memory launch: the young generation scales with a low limit, and a high limit changes nothing', () => {
  const flags = (mib: number): readonly string[] | undefined => memoryLaunch(mib * MIB)?.flags;
  assert.deepEqual(flags(128), ['--max-semi-space-size=4']);
  assert.deepEqual(flags(320), ['--max-semi-space-size=5']);
  assert.deepEqual(flags(640), ['--max-semi-space-size=10']);
  assert.deepEqual(flags(2000), ['--max-semi-space-size=16']);
  assert.equal(memoryLaunch(2048 * MIB), undefined);
  assert.equal(memoryLaunch(Number.POSITIVE_INFINITY), undefined);
});

test('memory launch: a setting that the process has does not switch off the others', () => {
  const launch = memoryLaunch(320 * MIB) ?? assert.fail();
  const thresholds = { MALLOC_MMAP_THRESHOLD_: '262144', MALLOC_TRIM_THRESHOLD_: '262144' };
  assert.deepEqual(missingSettings(launch, { MALLOC_ARENA_MAX: '2' }, []), { flags: launch.flags, env: thresholds });
  assert.deepEqual(missingSettings(launch, { NODE_OPTIONS: '--max_semi_space_size=32' }, [])?.flags, []);
  // The second process has all settings, and must not execute a third.
  assert.equal(missingSettings(launch, launch.env, launch.flags), undefined);
  assert.equal(missingSettings(launch, { ...launch.env, NODE_OPTIONS: launch.flags.join(' ') }, []), undefined);
});
