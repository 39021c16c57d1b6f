import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Proposal, Proposals } from './proposals.ts';

test('proposals: each entry records when it first became durable on this store', () => {
  const proposals = new Proposals();
  const [first, second, third] = [5, 6, 7].map((index) => new Proposal(index, 1, index, 10, []));
  assert.ok(first && second && third);
  proposals.add(first);
  proposals.add(second);
  proposals.persisted(5, 20);
  proposals.add(third);
  proposals.persisted(7, 30);
  proposals.persisted(7, 40);
  assert.deepEqual(
    [first, second, third].map(({ persistedMs }) => persistedMs),
    [20, 30, 30],
  );
  assert.equal(proposals.take(6), first);
});
