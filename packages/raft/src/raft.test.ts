/** Tests of single nodes with handcrafted messages, for cases that scenario files cannot express. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TesseraError, utf8 } from '@tessera/base';
import { decodeConfChange } from './conf-change-codec.ts';
import { MemoryStorage } from './memory-storage.ts';
import { Raft } from './raft.ts';
import type { Unavailable } from './storage.ts';
import {
  ConfChangeSingle,
  ConfChangeType,
  ConfChangeV2,
  ConfState,
  type Entry,
  EntryType,
  HardState,
  Message,
  MessageType,
  newEntry,
  newMessage,
  type RaftConfig,
  type Ready,
  Snapshot,
  SnapshotMetadata,
  type StorageAppend,
} from './types.ts';

function voters(...ids: number[]): ConfState {
  const state = new ConfState();
  state.voters = ids;
  return state;
}

function config(storage: MemoryStorage, fields: Partial<RaftConfig> = {}): RaftConfig {
  return { id: 1, storage, random: () => 0, electionTicks: 10, heartbeatTicks: 1, ...fields };
}

function entry(term: number, index: number, text = ''): Entry {
  const made = newEntry(EntryType.EntryNormal, utf8(text), new Uint8Array(0));
  made.term = term;
  made.index = index;
  return made;
}

function append(from: number, term: number, previous: readonly [number, number], ...entries: Entry[]): Message {
  const message = newMessage(MessageType.MsgAppend, from, 1, term);
  [message.logTerm, message.index] = previous;
  message.entries = entries;
  return message;
}

function write(storage: MemoryStorage, work: StorageAppend | undefined): void {
  if (work?.hardState !== undefined) storage.setHardState(work.hardState);
  storage.append(work?.entries ?? []);
}

/** Processes `Ready`s until there are none, and returns the messages that were sent. */
function run(raft: Raft, storage: MemoryStorage): Message[] {
  const sent: Message[] = [];
  while (raft.hasReady()) {
    const ready = raft.ready();
    sent.push(...ready.messages);
    write(storage, ready.append);
    for (const response of ready.append?.responses ?? []) if (response.to !== raft.id) sent.push(response);
    for (const entry of ready.apply?.entries ?? []) {
      const change = decodeConfChange(entry);
      if (change !== undefined && change !== 'malformed') raft.applyConfChange(change);
    }
    raft.advance(ready);
  }
  return sent;
}

/** Node 1 of three, leading term 1 with its first entry acknowledged by node 2. */
function leader(fields: Partial<RaftConfig> = {}, storage = new MemoryStorage(voters(1, 2, 3))) {
  const raft = new Raft(config(storage, fields));
  raft.campaign();
  run(raft, storage);
  raft.step(newMessage(MessageType.MsgRequestVoteResponse, 2, 1, raft.term));
  run(raft, storage);
  acknowledge(raft, 2, raft.lastIndex);
  run(raft, storage);
  assert.ok(raft.isLeader && raft.committedInTerm);
  return { raft, storage };
}

function acknowledge(raft: Raft, from: number, index: number): void {
  const response = newMessage(MessageType.MsgAppendResponse, from, 1, raft.term);
  response.index = index;
  raft.step(response);
}

test('raft: an acknowledgement of an older term does not make overwritten entries stable', () => {
  const storage = new MemoryStorage(voters(1, 2, 3));
  const raft = new Raft(config(storage));
  const readies: Ready[] = [];
  // Entry 1 of term 1 is replaced by one of term 2, and then by that of term 1 again. All three appends are in flight.
  for (const message of [
    append(2, 1, [0, 0], entry(1, 1, 'a')),
    append(3, 2, [0, 0], entry(2, 1, 'b')),
    append(2, 3, [0, 0], entry(1, 1, 'a'), entry(3, 2, 'c')),
  ]) {
    assert.equal(raft.step(message), 'ok');
    readies.push(raft.ready());
  }
  const commit = append(2, 3, [3, 2]);
  commit.commit = 2;
  raft.step(commit);
  for (const ready of readies.slice(0, 2)) {
    write(storage, ready.append);
    raft.onAppended(ready.append as StorageAppend);
    // What the storage holds now is about to be replaced, so nothing may be applied from it.
    assert.equal(raft.ready().apply, undefined);
  }
  write(storage, readies[2]?.append);
  raft.onAppended(readies[2]?.append as StorageAppend);
  assert.deepEqual(
    raft.ready().apply?.entries.map((e) => e.term),
    [1, 3],
  );
});

test('raft: malformed messages are rejected and change nothing', () => {
  const { raft, storage } = leader();
  const hole = append(2, 9, [1, 1], entry(1, 3));
  const backwards = append(2, 9, [2, 1], entry(1, 2));
  const future = append(2, 9, [1, 1], entry(10, 2));
  const second = append(2, raft.term, [1, 1]);
  const garbage = newMessage(MessageType.MsgPropose, 2, 1, 0);
  garbage.entries = [newEntry(EntryType.EntryConfChangeV2, utf8('\u00ff\u00ff'), new Uint8Array(0))];
  const odd = newMessage(99 as Message['msgType'], 2, 1, raft.term);
  const termless = newMessage(MessageType.MsgHeartbeat, 2, 1, 0);
  const empty = newMessage(MessageType.MsgPropose, 2, 1, 0);
  const aimless = newMessage(MessageType.MsgReadIndex, 2, 1, 0);
  const lastTerm = newMessage(MessageType.MsgTimeoutNow, 2, 1, Number.MAX_SAFE_INTEGER);
  const endless = (['index', 'term'] as const).map((field) => {
    const message = newMessage(MessageType.MsgSnapshot, 2, 1, 9);
    const fields = { index: 9, term: 9, confState: voters(1, 2, 3), [field]: Number.MAX_SAFE_INTEGER };
    message.snapshot = Object.assign(new Snapshot(), { metadata: Object.assign(new SnapshotMetadata(), fields) });
    return message;
  });
  for (const message of [
    hole,
    backwards,
    future,
    second,
    garbage,
    odd,
    termless,
    empty,
    aimless,
    lastTerm,
    ...endless,
  ]) {
    assert.equal(raft.step(message), 'malformed');
  }
  assert.equal(raft.step(newMessage(MessageType.MsgHup, 2, 1, raft.term)), 'local-message');
  assert.equal(raft.step(newMessage(MessageType.MsgHeartbeatResponse, 7, 1, raft.term)), 'peer-not-found');
  // Acknowledge entries that were never sent, and echo a round that never started.
  acknowledge(raft, 2, 1000);
  const echo = newMessage(MessageType.MsgHeartbeatResponse, 2, 1, raft.term);
  echo.context = new Uint8Array(8).fill(255);
  raft.step(echo);
  assert.ok(raft.isLeader);
  assert.equal(raft.peer(2)?.match, 1);
  assert.deepEqual(run(raft, storage), []);
});

test('raft: forwarded proposals are accepted without modifying the message', () => {
  const { raft, storage } = leader();
  const message = newMessage(MessageType.MsgPropose, 2, 1, 0);
  message.entries = [newEntry(EntryType.EntryNormal, utf8('x'), utf8('flags'))];
  const before = Message.encode(message);
  assert.equal(raft.step(message), 'ok');
  assert.equal(raft.step(message), 'ok');
  assert.deepEqual(Message.encode(message), before);
  run(raft, storage);
  const entries = storage.entries(2, 4, Number.POSITIVE_INFINITY) as Entry[];
  assert.deepEqual(
    entries.map((e) => [e.index, Buffer.from(e.context).toString()]),
    [
      [2, 'flags'],
      [3, 'flags'],
    ],
  );
});

test('raft: proposal forwarding is disabled by default', () => {
  for (const disableProposalForwarding of [true, false]) {
    const storage = new MemoryStorage(voters(1, 2, 3));
    const raft = new Raft(config(storage, { disableProposalForwarding }));
    assert.equal(raft.propose(utf8('x')), 'no-leader');
    raft.step(newMessage(MessageType.MsgHeartbeat, 2, 1, 1));
    run(raft, storage);
    assert.equal(raft.propose(utf8('x')), disableProposalForwarding ? 'not-leader' : 'forwarded');
    assert.equal(run(raft, storage).length, disableProposalForwarding ? 0 : 1);
  }
});

test('raft: a restart resumes after the applied index, even if the commit index was not synced', () => {
  const storage = new MemoryStorage(voters(1, 2, 3));
  storage.append([entry(1, 1), entry(1, 2), entry(2, 3)]);
  const hardState = new HardState();
  hardState.term = 2;
  hardState.commit = 1;
  storage.setHardState(hardState);
  const raft = new Raft(config(storage, { applied: 2 }));
  assert.equal(raft.committed, 2);
  assert.equal(raft.applied, 2);
  assert.equal(raft.hasReady(), false);
  assert.throws(() => new Raft(config(storage, { applied: 4 })), /entries were lost/);
});

test('raft: a node does not campaign while a committed configuration change is unapplied', () => {
  const storage = new MemoryStorage(voters(1, 2));
  const raft = new Raft(config(storage, { preVote: true }));
  const change = entry(1, 1);
  change.entryType = EntryType.EntryConfChangeV2;
  const message = append(2, 1, [0, 0], change, entry(1, 2));
  message.commit = 2;
  raft.step(message);
  const { append: first } = raft.ready();
  write(storage, first);
  raft.onAppended(first as StorageAppend);
  const { apply } = raft.ready();
  assert.equal(apply?.entries.length, 2);
  // The change is returned but not applied yet, so both MsgTimeoutNow and the election timeout must wait.
  raft.step(newMessage(MessageType.MsgTimeoutNow, 2, 1, 1));
  raft.campaign();
  assert.equal(raft.status().role, 'follower');
  raft.onApplied(apply as NonNullable<typeof apply>);
  raft.campaign();
  assert.equal(raft.status().role, 'pre-candidate');
});

class SlowStorage extends MemoryStorage {
  slow = false;

  override entries(low: number, high: number, maxBytes: number): readonly Entry[] | Unavailable {
    return this.slow ? 'fetching' : super.entries(low, high, maxBytes);
  }
}

test('raft: entries that must be fetched from disk are sent and applied once they are available', () => {
  const storage = new SlowStorage(voters(1, 2, 3));
  const { raft } = leader({}, storage);
  for (const text of ['a', 'b']) assert.equal(raft.propose(utf8(text)), 'ok');
  run(raft, storage);
  // Node 3 has no entries, and the ones that it needs are now only in the storage.
  storage.slow = true;
  const refusal = newMessage(MessageType.MsgAppendResponse, 3, 1, raft.term);
  refusal.reject = true;
  refusal.index = raft.peer(3)?.next as number;
  refusal.index--;
  raft.step(refusal);
  acknowledge(raft, 2, 3);
  assert.deepEqual(
    run(raft, storage).map((m) => [m.to, m.entries.length]),
    [[2, 0]],
  );
  assert.equal(raft.applied, 1);
  assert.equal(raft.hasReady(), false);
  storage.slow = false;
  raft.onEntriesFetched(3);
  raft.onEntriesFetched(raft.id);
  assert.deepEqual(
    run(raft, storage).map((m) => [m.to, m.entries.length]),
    [[3, 3]],
  );
  assert.equal(raft.applied, 3);
});

test('raft: up-to-date followers and the local append share one array of entries', () => {
  const { raft } = leader();
  acknowledge(raft, 3, 1);
  raft.ready();
  for (let i = 0; i < 64; i++) raft.propose(utf8('x'));
  const ready = raft.ready();
  const lists = new Set(ready.messages.map((m) => m.entries));
  assert.equal(ready.messages.length, 2);
  assert.deepEqual([...lists], [ready.append?.entries]);
  assert.equal(ready.append?.entries.length, 64);
});

test('raft: the error for an invalid config names the field', () => {
  const storage = new MemoryStorage(voters(1));
  const bad: Partial<RaftConfig>[] = [
    { id: 0 },
    { heartbeatTicks: 0 },
    { electionTicks: 1 },
    { minElectionTicks: 9 },
    { maxElectionTicks: 10 },
    { maxInflightMsgs: 0 },
    { maxInflightBytes: 10 },
    { readOnly: 'lease' },
  ];
  for (const fields of bad) {
    const field = Object.keys(fields)[0];
    assert.throws(
      () => new Raft(config(storage, fields)),
      (error) => error instanceof TesseraError && error.details['field'] === field,
    );
  }
});

test('raft: an invalid stored configuration prevents the start', () => {
  const state = voters(1, 2);
  state.learners = [2];
  assert.throws(() => new Raft(config(new MemoryStorage(state))), /both a learner and a voter/);
});

test('raft: entries known to be committed replace conflicting ones, regardless of the current leader', () => {
  const { raft, storage } = leader();
  // This leader's second entry was never replicated. The other nodes elected a new leader and committed two entries.
  raft.propose(utf8('lost'));
  run(raft, storage);
  const committed = [entry(1, 1), entry(2, 2), entry(2, 3, 'kept')];
  assert.equal(raft.takeCommitted(committed), true);
  assert.deepEqual([raft.isLeader, raft.term, raft.committed], [false, 2, 3]);
  run(raft, storage);
  const entries = storage.entries(2, 4, Number.POSITIVE_INFINITY) as Entry[];
  assert.deepEqual(
    entries.map(({ term, index }) => [term, index]),
    [
      [2, 2],
      [2, 3],
    ],
  );
  assert.equal(raft.applied, 3);
  // Repeating the call with older entries has no effect.
  assert.equal(raft.takeCommitted(committed.slice(0, 2)), true);
  assert.equal(raft.takeCommitted(committed), true);
  assert.deepEqual([raft.committed, raft.lastIndex], [3, 3]);
});

test('raft: a leader of the same term commits the entries that it has and remains leader', () => {
  const { raft, storage } = leader();
  raft.propose(utf8('x'));
  run(raft, storage);
  assert.equal(raft.committed, 1);
  assert.equal(raft.takeCommitted(storage.entries(1, 3, Number.POSITIVE_INFINITY) as Entry[]), true);
  assert.deepEqual([raft.isLeader, raft.committed], [true, 2]);
  assert.throws(() => raft.takeCommitted([entry(1, 9)]));
});

test('raft: entries() returns the whole range or asks the caller to retry', () => {
  const { raft, storage } = leader();
  raft.propose(utf8('x'));
  raft.propose(utf8('y'));
  run(raft, storage);
  const read = storage.entries.bind(storage);
  // Return the result of an earlier fetch for one entry.
  storage.entries = (low) => read(low, low + 1, Number.POSITIVE_INFINITY);
  assert.equal(raft.entries(1, 4), 'fetching');
  assert.equal(raft.entries(1, 2).length, 1);
  storage.entries = read;
  assert.equal(raft.entries(1, 4).length, 3);
  assert.equal(raft.entries(4, 4).length, 0);
});

test('raft: a follower requests a snapshot as raft-rs does, accepts no entries, and rejects a snapshot that would lose some', () => {
  const storage = new MemoryStorage(voters(1, 2, 3));
  const raft = new Raft(config(storage));
  raft.step(append(2, 1, [0, 0], entry(1, 1), entry(1, 2)));
  run(raft, storage);
  raft.retire();
  raft.requestSnapshot(true);
  const heartbeat = newMessage(MessageType.MsgHeartbeat, 2, 1, 1);
  heartbeat.commit = 2;
  raft.step(heartbeat);
  raft.step(append(2, 1, [1, 2], entry(1, 3)));
  const [beat, ...asked] = run(raft, storage).sort((a, b) => b.msgType - a.msgType);
  assert.equal(beat?.msgType, MessageType.MsgHeartbeatResponse);
  assert.deepEqual([raft.lastIndex, asked.length], [2, 2]);
  for (const { msgType, reject, index, rejectHint, logTerm, requestSnapshot } of asked) {
    assert.equal(msgType, MessageType.MsgAppendResponse);
    assert.deepEqual([reject, index, rejectHint, logTerm, requestSnapshot], [true, 2, 2, 1, 2]);
  }
  const offer = (index: number): void => {
    const message = newMessage(MessageType.MsgSnapshot, 2, 1, 1);
    message.snapshot = new Snapshot();
    message.snapshot.metadata = new SnapshotMetadata();
    [message.snapshot.metadata.index, message.snapshot.metadata.term] = [index, 1];
    message.snapshot.metadata.confState = voters(1, 2, 3);
    raft.step(message);
  };
  offer(1);
  assert.equal(raft.ready().append?.snapshot, undefined);
  // The follower has the entry, but accepts the snapshot anyway.
  offer(2);
  assert.equal(raft.ready().append?.snapshot?.metadata?.index, 2);
});

test('raft: a leader sends a requested snapshot once, after it has applied the requested index', () => {
  const { raft, storage } = leader();
  raft.propose(utf8('x'));
  run(raft, storage);
  const ask = (): MessageType[] => {
    const message = newMessage(MessageType.MsgAppendResponse, 2, 1, raft.term);
    message.reject = true;
    [message.index, message.rejectHint, message.logTerm, message.requestSnapshot] = [2, 2, raft.term, 2];
    raft.step(message);
    return run(raft, storage).map(({ msgType }) => msgType);
  };
  assert.deepEqual(ask(), []);
  acknowledge(raft, 3, 2);
  run(raft, storage);
  storage.snapshot = () => {
    const snapshot = new Snapshot();
    snapshot.metadata = new SnapshotMetadata();
    [snapshot.metadata.index, snapshot.metadata.term] = [raft.applied, raft.term];
    return snapshot;
  };
  assert.deepEqual(ask(), [MessageType.MsgSnapshot]);
  assert.deepEqual(ask(), []);
});

test('raft: a vote rejection carries the commit index in the field that raft-rs uses, and both formats are understood', () => {
  const storage = new MemoryStorage(voters(1, 2, 3));
  const raft = new Raft(config(storage));
  raft.step(append(2, 1, [0, 0], entry(1, 1), entry(1, 2)));
  run(raft, storage);
  raft.campaign();
  run(raft, storage);
  const refusal = newMessage(MessageType.MsgRequestVoteResponse, 3, 1, raft.term);
  [refusal.reject, refusal.commit, refusal.commitTerm] = [true, 2, 1];
  // Field 15, a varint.
  assert.ok(Buffer.from(Message.encode(refusal)).includes(Buffer.of(15 << 3, 1)));
  raft.step(refusal);
  assert.equal(raft.committed, 2);
  const request = newMessage(MessageType.MsgRequestVote, 3, 1, raft.term);
  raft.step(request);
  const [answer] = run(raft, storage);
  assert.deepEqual([answer?.reject, answer?.commit, answer?.commitTerm], [true, 2, 1]);
});

test('raft: the last of three nodes leads and commits without the lost ones, and stops if recovery ends before they are removed', () => {
  const storage = new MemoryStorage(voters(1, 2, 3));
  const raft = new Raft(config(storage));
  raft.campaign();
  run(raft, storage);
  assert.equal(raft.isLeader, false);
  raft.surviveWithout([2, 3]);
  run(raft, storage);
  assert.ok(raft.isLeader && raft.committedInTerm);
  assert.equal(raft.propose(utf8('x')), 'ok');
  run(raft, storage);
  assert.equal(raft.committed, raft.lastIndex);
  raft.surviveWithout([]);
  run(raft, storage);
  assert.equal(raft.isLeader, false);
});

test('raft: survivors of five nodes need each other, and one that still has a leader is not asked again', () => {
  const storage = new MemoryStorage(voters(1, 2, 3, 4, 5));
  const raft = new Raft(config(storage));
  raft.surviveWithout([3, 4, 5]);
  run(raft, storage);
  assert.equal(raft.isLeader, false);
  raft.step(newMessage(MessageType.MsgRequestVoteResponse, 2, 1, raft.term));
  run(raft, storage);
  assert.ok(raft.isLeader && !raft.committedInTerm);
  acknowledge(raft, 2, raft.lastIndex);
  run(raft, storage);
  assert.ok(raft.committedInTerm);
});

test('raft: a learner leads when no voter is left, and becomes a voter by its own entry', () => {
  const state = voters(2, 3);
  state.learners = [1];
  const storage = new MemoryStorage(state);
  const raft = new Raft(config(storage));
  raft.surviveWithout([2, 3]);
  run(raft, storage);
  assert.ok(raft.isLeader && raft.committedInTerm);
  const change = new ConfChangeV2();
  change.changes = [1, 2, 3].map((nodeId) => {
    const one = new ConfChangeSingle();
    one.nodeId = nodeId;
    one.changeType = nodeId === 1 ? ConfChangeType.AddNode : ConfChangeType.AddLearnerNode;
    return one;
  });
  assert.equal(raft.proposeConfChange(change), 'ok');
  run(raft, storage);
  raft.surviveWithout([]);
  run(raft, storage);
  assert.ok(raft.isLeader);
});

test('election: a candidate does not lead before its term is durable, even with all other votes', () => {
  // After a crash it would campaign for the same term again, and could append other entries at the same indexes.
  const storage = new MemoryStorage(voters(1, 2, 3));
  const raft = new Raft(config(storage));
  raft.campaign();
  const { append: pending } = raft.ready();
  for (const from of [2, 3]) raft.step(newMessage(MessageType.MsgRequestVoteResponse, from, 1, raft.term));
  assert.equal(raft.isLeader, false);
  assert.ok(pending !== undefined);
  write(storage, pending);
  raft.onAppended(pending);
  assert.equal(raft.isLeader, true);
});

test('raft: a peer stays responsive across a quorum check, unless it was silent for the whole interval', () => {
  const { raft } = leader({ checkQuorum: true });
  const afterCheck = (): unknown[] => {
    acknowledge(raft, 3, raft.lastIndex);
    for (let i = 0; i < 10; i++) raft.tick();
    return [raft.peer(2)?.recentActive, raft.peer(2)?.isResponsive];
  };
  assert.deepEqual(afterCheck(), [false, true]);
  assert.deepEqual(afterCheck(), [false, false]);
});
