import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BatchCommandsRequest } from '@tessera/proto/tikvpb';
import { decodeInSteps } from './batch-decoding.ts';

test('batch decoding: a step takes many small commands, or one large one', () => {
  const stepsFor = (valueBytes: number): number => {
    const cmd = { kind: 'rawPut', value: { value: new Uint8Array(valueBytes) } } as const;
    return [...decodeInSteps(BatchCommandsRequest.encode({ requests: new Array(40).fill({ cmd }) }))].length;
  };
  assert.deepEqual([10, 1000, 20_000].map(stepsFor), [0, 2, 40]);
});
