import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext, runInThisContext } from 'node:vm';
import { TEST } from './testing/bytes-service.ts';
import { UnaryCall } from './unary-call.ts';

test('unary call: its objects do not become dictionaries when garbage is collected between the first calls', () => {
  setFlagsFromString('--expose-gc');
  setFlagsFromString('--allow-natives-syntax');
  const collect = runInNewContext('gc');
  const isFast = runInThisContext('(object) => %HasFastProperties(object)');
  const make = () => isFast(new UnaryCall({} as never, TEST.unary, new Uint8Array(0), {}, () => {}));
  for (let i = 1; i <= 10; i++) {
    assert.ok(make(), `call ${i}`);
    collect();
  }
});
