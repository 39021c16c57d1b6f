import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ReturnTime } from './return-time.ts';

/** `writers` get responses every `roundMs` and return one by one, the last after `returnMs`. */
function rounds(returnTime: ReturnTime, count: number, writers: number, returnMs: number, roundMs = 10): void {
  for (let round = 0; round < count; round++) {
    const nowMs = 1000 + round * roundMs;
    returnTime.answered(writers, nowMs);
    for (let i = 1; i <= writers; i++) returnTime.arrived(nowMs + (returnMs * i) / writers);
  }
}

it('return time: is short for write-only clients and includes the intermediate steps of transactions', () => {
  const returnTime = new ReturnTime();
  assert.equal(returnTime.waitMs, 1);
  rounds(returnTime, 50, 64, 0.3);
  assert.equal(returnTime.waitMs, 1);
  rounds(returnTime, 50, 64, 3);
  assert.ok(returnTime.waitMs > 3 && returnTime.waitMs < 4, `${returnTime.waitMs}`);
  rounds(returnTime, 50, 64, 0.3);
  assert.equal(returnTime.waitMs, 1);
});

it('return time: slow clients are not awaited', () => {
  const returnTime = new ReturnTime();
  rounds(returnTime, 50, 64, 9);
  assert.equal(returnTime.waitMs, 1);
});

it('return time: a time longer than a round is a lower bound until a round is long enough to measure it', () => {
  const returnTime = new ReturnTime();
  for (let round = 0; round < 50; round++) returnTime.answered(64, round * 4);
  assert.ok(returnTime.waitMs > 4 && returnTime.waitMs <= 5, `${returnTime.waitMs}`);
  for (let round = 0; round < 50; round++) returnTime.answered(64, 200 + round * 40);
  assert.equal(returnTime.waitMs, 1);
});

it('return time: a pause is forgotten within some rounds', () => {
  const returnTime = new ReturnTime();
  rounds(returnTime, 50, 64, 2);
  returnTime.answered(64, 1e6);
  for (let i = 0; i < 64; i++) returnTime.arrived(2e6);
  assert.ok(returnTime.waitMs <= 7.5);
  rounds(returnTime, 10, 64, 2);
  assert.ok(returnTime.waitMs > 2 && returnTime.waitMs < 3.5, `${returnTime.waitMs}`);
});
