import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '@tessera/base';
import { createMemoryEnv } from '@tessera/env/memory';
import { RequestMetrics } from './request-metrics.ts';
import { SlowLog } from './slow-log.ts';

test('request metrics: the detection of the API version or of rights is neither a failure nor a conflict', () => {
  const { clock } = createMemoryEnv();
  const metrics = new RequestMetrics(clock, new SlowLog(clock, silentLogger));
  const countsAfter = (...errors: (string | object)[]): number[] => {
    for (const error of errors) metrics.countError(0, { error });
    return [metrics.totals().failures, metrics.totals().conflicts];
  };
  const version = 'Api version in request does not match with TiKV storage, cmd: raw_get, storage: V1, request: V2';
  assert.deepEqual(
    countsAfter(version, { abort: 'Error(InvalidKeyMode { cmd: get })' }, 'permission denied: RawGet'),
    [0, 0],
  );
  assert.deepEqual(countsAfter('the key is too large', { abort: 'corrupt' }, { locked: {} }), [2, 1]);
});
