import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lowLimitLaunch, memoryLaunch, missingSettings, threadFlags } from './memory-launch.ts';

test('memory launch: only stores and PD have settings, and several event loops keep their own malloc arenas', () => {
  const arenasOf = (...args: string[]): string | undefined => memoryLaunch(args)?.env['MALLOC_ARENA_MAX'];
  assert.deepEqual([arenasOf('pd'), arenasOf('store'), arenasOf('store', '--threads=4')], ['2', '2', undefined]);
  assert.deepEqual([memoryLaunch(['ctl', 'store']), memoryLaunch([])], [undefined, undefined]);
});

test("memory launch: threads get their own limits, unless the size of the young generation is the user's", () => {
  const { flags } = memoryLaunch(['store']) ?? assert.fail();
  assert.equal(threadFlags({}, flags).length, 1);
  assert.equal(threadFlags({ NODE_OPTIONS: flags.join(' ') }, []).length, 1);
  assert.deepEqual(threadFlags({}, ['--max-semi-space-size=32']), []);
});

test('memory launch: a setting that the process has does not switch off the others', () => {
  const launch = memoryLaunch(['store']) ?? assert.fail();
  const { MALLOC_ARENA_MAX: _, ...thresholds } = launch.env;
  assert.deepEqual(missingSettings(launch, { MALLOC_ARENA_MAX: '2' }, []), { flags: launch.flags, env: thresholds });
  assert.deepEqual(
    missingSettings(launch, { NODE_OPTIONS: '--max_semi_space_size=32' }, ['--v8-pool-size=9'])?.flags,
    [],
  );
  // The second process has all settings, and must not execute a third.
  assert.equal(missingSettings(launch, launch.env, launch.flags), undefined);
  assert.equal(missingSettings(launch, { ...launch.env, NODE_OPTIONS: launch.flags.join(' ') }, []), undefined);
});

test('memory launch: a low limit replaces the default thresholds once, and keeps those of the user', () => {
  const { env } = memoryLaunch(['store']) ?? assert.fail();
  const low = lowLimitLaunch(2 ** 30, env) ?? assert.fail();
  assert.equal(lowLimitLaunch(2 ** 30, { ...env, ...low.env }), undefined);
  assert.equal(lowLimitLaunch(2 ** 30, { ...env, MALLOC_TRIM_THRESHOLD_: '1' }), undefined);
  assert.equal(lowLimitLaunch(2 ** 31, env), undefined);
});
