import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '@tessera/base';
import { LOCK_DEFAULTS } from '@tessera/codec';
import { ConcurrencyManager, type MemoryLock } from './concurrency-manager.ts';

test('concurrency manager: finds the oldest lock of each range, in consecutive calls and after changes', () => {
  const manager = new ConcurrencyManager();
  const lockOf = (key: string, startTs: bigint): MemoryLock => {
    const lock = { ...LOCK_DEFAULTS, kind: 'put', primary: utf8(key), startTs, ttlMs: 1 } as const;
    return { key: utf8(key), lock, useOnePc: false, overPessimisticLock: false, id: '' };
  };
  const oldest = (): (bigint | undefined)[] =>
    ['a', 'b', 'c', 'd'].map((from) => manager.oldestInRange(utf8(from), utf8(`${from}~`)));
  assert.deepEqual(oldest(), [undefined, undefined, undefined, undefined]);
  const second = lockOf('b2', 5n);
  manager.publish([lockOf('c', 9n), lockOf('a1', 7n), lockOf('b3', 8n), second, lockOf('b1', 6n), lockOf('d~', 1n)]);
  for (let i = 0; i < 3; i++) assert.deepEqual(oldest(), [7n, 5n, 9n, undefined]);
  manager.withdraw([second]);
  for (let i = 0; i < 3; i++) assert.deepEqual(oldest(), [7n, 6n, 9n, undefined]);
});
