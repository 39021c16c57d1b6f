/**
 * Tests each rule of the guard on its own. The rules back each other up, so a cluster (`amnesia.test.ts`) usually
 * survives the loss of any one of them.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextIteration } from 'node:timers/promises';
import { silentLogger } from '@tessera/base';
import { ManualClock } from '@tessera/env/memory';
import { MembersResponse } from '@tessera/proto/pdpeer';
import { type Message, MessageType, newMessage } from '@tessera/raft';
import { RestartGuard, type RestartGuardOptions } from './restart-guard.ts';

const [SELF, SENDER, THIRD] = [1, 2, 3];
const [TERM, LAST_INDEX, START] = [5, 10, 7];
const { MsgAppend, MsgHeartbeat, MsgRequestPreVoteResponse, MsgRequestVote } = MessageType;

/** A member that has just restarted with a log that ends at `LAST_INDEX`, and is polling the third member. */
function restart(highestIndex = 0) {
  const events: string[] = [];
  const received: Message[] = [];
  const poll = Promise.withResolvers<MembersResponse>();
  const raft = { id: SELF, term: TERM, lastIndex: LAST_INDEX, leader: 0, termAt: () => TERM };
  const members = { removed: () => [], byRaftId: () => ({}), hasOnlyEverHad: () => false };
  const guard = new RestartGuard({
    durable: {
      term: TERM,
      raft: { ...raft, beginAmnesia: () => events.push('amnesia') },
      state: { members, kv: { get: () => undefined } },
      receive: (message: Message) => message.from === SENDER && received.push(message),
      onApplied: () => {},
      wake: () => {},
    },
    progressRecords: {
      highestIndex,
      isUnknownStart: (start: number) => start > START,
      recordDataLoss: async () => events.push('data loss'),
      learn: () => {},
      advance: () => {},
    },
    identity: { name: 'pd-1', memberId: 1n, directory: '/pd' },
    channels: { to: () => ({ unary: () => poll.promise }) },
    clock: new ManualClock(0),
    log: silentLogger,
    urlOf: () => undefined,
    peerUrls: () => ['http://third'],
    closing: new AbortController().signal,
    onRejected: () => events.push('rejected'),
    onAmnesia: () => events.push('recorded'),
  } as unknown as RestartGuardOptions);
  return {
    guard,
    events,
    async polled(third: Partial<MembersResponse> = {}): Promise<void> {
      poll.resolve(Object.assign(new MembersResponse(), { node: THIRD, term: TERM, ...third }));
      await nextIteration();
    },
    /** Whether the guard passes a message of the next term to raft. */
    passes(type: MessageType, fields: Partial<Message> = {}): boolean {
      const message = Object.assign(newMessage(type, SENDER, SELF, TERM + 1), fields);
      guard.receive(message);
      return received.includes(message);
    },
  };
}

test('restart guard: no message reaches raft before the first poll has finished', async () => {
  const member = restart();
  assert.equal(member.passes(MsgAppend), false);
  await member.polled();
  assert.equal(member.passes(MsgAppend), true);
});

test('restart guard: a candidate needs a log as complete as that of every reachable voter and every progress record', async () => {
  for (const [recordedIndex, lastIndex] of [
    [0, 12],
    [12, 0],
  ] as const) {
    const member = restart(recordedIndex);
    await member.polled({ lastTerm: TERM, lastIndex });
    assert.equal(member.passes(MsgRequestVote, { logTerm: TERM, index: 11 }), false);
    assert.equal(member.passes(MsgRequestVote, { logTerm: TERM, index: 12 }), true);
    assert.equal(member.passes(MsgRequestPreVoteResponse), false, 'the member itself must not become a candidate');
  }
});

test('restart guard: no vote is granted in a term that another member has entered', async () => {
  const member = restart();
  await member.polled({ term: TERM + 1 });
  assert.equal(member.passes(MsgRequestVote, { logTerm: TERM, index: LAST_INDEX }), false);
  assert.equal(member.passes(MsgRequestVote, { logTerm: TERM, index: LAST_INDEX, term: TERM + 2 }), true);
});

test('restart guard: a heartbeat that proves a loss causes amnesia, which is recorded', () => {
  for (const [heartbeat, expected] of [
    [{ term: TERM, commit: LAST_INDEX }, []],
    [{ term: TERM, commit: LAST_INDEX + 1 }, ['amnesia', 'recorded']],
    [{ term: TERM + 1, commit: 0 }, []],
    [{ term: TERM + 1, commit: 1 }, ['amnesia', 'recorded']],
  ] as const) {
    const member = restart();
    member.passes(MsgHeartbeat, heartbeat);
    assert.deepEqual(member.events, expected, JSON.stringify(heartbeat));
  }
});

test('restart guard: a progress record beyond the log causes amnesia, and one of an unknown start rejects the member', async () => {
  for (const [start, index, expected] of [
    [START, LAST_INDEX, []],
    [START, LAST_INDEX + 1, ['amnesia', 'recorded']],
    [START + 1, LAST_INDEX, ['data loss', 'rejected']],
  ] as const) {
    const member = restart();
    member.guard.learn([{ node: SELF, start, index }]);
    await nextIteration();
    assert.deepEqual(member.events, expected);
  }
});
