import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, utf8 } from '@tessera/base';
import { RaftMessage } from '@tessera/proto/raft_serverpb';
import { Message, MessageType } from '@tessera/raft';
import { newEpoch, newRegion } from '../region/region.ts';
import { AwaitedSplit } from './awaited-split.ts';

function sent(msgType: MessageType, start = '', end = ''): RaftMessage {
  const envelope = new RaftMessage();
  envelope.startKey = utf8(start);
  envelope.endKey = utf8(end);
  envelope.message = new Message();
  envelope.message.msgType = msgType;
  return envelope;
}

/** A store with one region from `start` to `end`. */
const holding =
  (start: string, end: string) =>
  (key: Uint8Array): { region: ReturnType<typeof newRegion> } | undefined =>
    fromUtf8(key) >= start && (end === '' || fromUtf8(key) < end)
      ? { region: newRegion(1, utf8(start), utf8(end), newEpoch(1, 1), []) }
      : undefined;

function isKept(range: readonly [string, string], held: readonly [string, string]): boolean {
  const awaited = new AwaitedSplit();
  assert.equal(awaited.keeps(sent(MessageType.MsgRequestVote, ...range), holding(...held)), false);
  return awaited.keeps(sent(MessageType.MsgAppend), holding(...held));
}

test('awaited split: entries are held while a local region covers the new one', () => {
  assert.equal(isKept(['d', 'g'], ['a', 'm']), true);
  assert.equal(isKept(['d', 'm'], ['a', 'm']), true);
  assert.equal(isKept(['d', ''], ['a', '']), true);
  assert.equal(isKept(['', 'g'], ['', 'm']), true);
  assert.equal(isKept(['d', ''], ['a', 'm']), false);
  assert.equal(isKept(['d', 'n'], ['a', 'm']), false);
  assert.equal(isKept(['m', 'n'], ['a', 'm']), false);
  // No message has specified its key range.
  assert.equal(isKept(['', ''], ['', '']), false);
});

test('awaited split: an overlapping region delays the snapshot for only a few heartbeats', () => {
  const awaited = new AwaitedSplit();
  awaited.keeps(sent(MessageType.MsgHeartbeat, 'd', 'g'), holding('a', 'm'));
  const kept = Array.from({ length: 12 }, () => awaited.keeps(sent(MessageType.MsgAppend), holding('a', 'm')));
  assert.deepEqual(kept, [...Array(10).fill(true), false, false]);
});
