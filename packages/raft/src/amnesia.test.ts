import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng, utf8 } from '@tessera/base';
import { isPoll } from './amnesia.ts';
import { MemoryStorage } from './memory-storage.ts';
import { Raft } from './raft.ts';
import { ConfState, type Entry, HardState, type Message, MessageType } from './types.ts';

const IDS = [1, 2, 3];

class Group {
  readonly nodes = new Map<number, { raft: Raft; storage: MemoryStorage }>();
  readonly down = new Set<number>();
  /** Nodes that treat a poll as raft-rs and earlier releases do. */
  readonly legacy = new Set<number>();
  readonly #prng = new Prng(1);

  /** Starts a group led by node 1, in which node 3 has missed the last `missed` of ten committed entries. */
  constructor(missed = 0) {
    for (const id of IDS) this.start(id, []);
    this.raft(1).campaign();
    this.run(3);
    for (let i = 0; i < 10; i++) {
      if (i === 10 - missed) this.down.add(3);
      this.raft(1).propose(utf8(`v${i}`));
      this.run(1);
    }
    this.down.clear();
  }

  raft(id: number): Raft {
    return (this.nodes.get(id) as { raft: Raft }).raft;
  }

  log(id: number): Entry[] {
    return [...(this.raft(id).entries(1, this.raft(id).lastIndex + 1) as Entry[])];
  }

  start(id: number, entries: readonly Entry[]): Raft {
    const storage = new MemoryStorage(Object.assign(new ConfState(), { voters: IDS }));
    storage.append(entries);
    storage.setHardState(Object.assign(new HardState(), { term: entries.at(-1)?.term ?? 1 }));
    const random = (bound: number): number => this.#prng.int(0, bound);
    const raft = new Raft({
      id,
      storage,
      random,
      electionTicks: 10,
      heartbeatTicks: 1,
      preVote: true,
      checkQuorum: true,
    });
    this.nodes.set(id, { raft, storage });
    return raft;
  }

  /** Restarts a node without the entries from `from` to `to`. */
  lose(id: number, from: number, to = Number.POSITIVE_INFINITY): void {
    const log = this.log(id);
    this.start(id, log.slice(0, from - 1)).beginAmnesia({ committed: 0, fragments: [log.slice(to)] });
  }

  get leaders(): number[] {
    return IDS.filter((id) => !this.down.has(id) && this.raft(id).isLeader);
  }

  run(ticks: number): void {
    for (let tick = 0; tick < ticks; tick++) {
      for (const id of IDS) if (!this.down.has(id)) this.raft(id).tick();
      while (IDS.filter((id) => this.#work(id)).length > 0);
    }
  }

  #work(id: number): boolean {
    const { raft, storage } = this.nodes.get(id) as { raft: Raft; storage: MemoryStorage };
    if (this.down.has(id) || !raft.hasReady()) return false;
    const ready = raft.ready();
    storage.append(ready.append?.entries ?? []);
    raft.advance(ready);
    for (const message of [...ready.messages, ...(ready.append?.responses ?? [])]) this.#deliver(message);
    return true;
  }

  #deliver(message: Message): void {
    if (message.to === message.from || this.down.has(message.to)) return;
    if (this.legacy.has(message.to) && isPoll(message)) message.context = new Uint8Array(0);
    this.raft(message.to).step(message);
  }
}

test('amnesia: a node that has lost entries does not help a lagging node to win, and recovers when the leader returns', () => {
  const group = new Group(5);
  const log = group.log(1);
  group.down.add(1);
  group.lose(2, 4);
  group.run(100);
  assert.deepEqual(group.leaders, []);
  assert.deepEqual(group.raft(2).awaitedVoters, [1]);
  group.down.clear();
  group.run(100);
  assert.equal(group.raft(2).hasAmnesia, false);
  for (const id of IDS) assert.deepEqual(group.log(id).slice(0, log.length), log);
});

test('amnesia: the leader forgets what the node had acknowledged, and keeps its term', () => {
  const group = new Group();
  const { term } = group.raft(1);
  group.lose(2, 4);
  group.run(5);
  assert.deepEqual([group.leaders, group.raft(1).term, group.raft(2).hasAmnesia], [[1], term, false]);
  assert.deepEqual(group.log(2), group.log(1));
  // The node may have voted in this term already.
  assert.notEqual(group.raft(2).vote, 0);
});

test('amnesia: until all voters have reported, the node confirms neither entries nor reads', () => {
  const group = new Group();
  const { committed } = group.raft(1);
  group.down.add(3);
  group.lose(2, 8);
  group.raft(1).propose(utf8('late'));
  group.raft(1).readIndex(utf8('read'));
  group.run(5);
  assert.equal(group.raft(1).committed, committed);
  assert.equal(group.raft(1).settled, false);
  group.down.clear();
  group.run(5);
  assert.equal(group.raft(1).committed, committed + 1);
});

test('amnesia: three logs with different gaps are joined into one', () => {
  const group = new Group();
  const log = group.log(1);
  group.lose(1, 3, 4);
  group.lose(2, 5, 7);
  group.lose(3, 8, 9);
  group.run(100);
  assert.equal(group.leaders.length, 1);
  for (const id of IDS) assert.deepEqual(group.log(id).slice(0, log.length), log);
});

for (const [where, fragmentFrom] of [
  ['overlaps with', 7],
  ['directly follows', 8],
] as const) {
  test(`amnesia: an intact node with a compacted log is elected with a fragment that ${where} its last entry`, () => {
    const group = new Group(3);
    const log = group.log(1);
    // Node 3 ends at entry 8 and has compacted the entries that the others have lost, so they need its snapshot.
    group.lose(1, 3, fragmentFrom);
    group.lose(2, 3);
    group.nodes.get(3)?.storage.compact(6);
    group.run(100);
    assert.deepEqual(group.raft(3).entries(8, log.length + 1), log.slice(7));
    assert.ok(group.raft(3).term > (log.at(-1) as Entry).term);
    assert.ok(group.raft(3).lastIndex > log.length, 'a new leader appends an empty entry');
  });
}

test('amnesia: offered entries are ignored unless they continue the log of a node without a leader', () => {
  const group = new Group(3);
  const log = group.log(1);
  group.lose(1, 3, 7);
  const raft = group.raft(1);
  raft.tick();
  const poll = raft.ready().messages.find((message) => message.to === 3 && isPoll(message)) as Message;
  const offer = (entries: readonly Entry[]): number => {
    group.raft(3).step(Object.assign(poll, { entries }));
    return group.raft(3).lastIndex;
  };
  assert.equal(offer(log.slice(7)), 8, 'it has a leader');
  group.start(3, log.slice(0, 8));
  const ofTerm = (term: number, entries: readonly Entry[]) => entries.map((entry) => ({ ...entry, term }) as Entry);
  const { term } = group.raft(3);
  assert.equal(offer(log.slice(9)), 8, 'a gap');
  assert.equal(offer(ofTerm(term - 1, log.slice(7))), 8, 'another branch');
  assert.equal(offer([log[7] as Entry, ...ofTerm(term + 1, log.slice(8))]), 8, 'a future term');
  assert.equal(offer(log.slice(7)), log.length);
});

test('amnesia: no leader is elected while an entry is unreadable on all nodes', () => {
  const group = new Group();
  for (const id of IDS) group.lose(id, 5, 5);
  group.run(100);
  assert.deepEqual(group.leaders, []);
});

test('amnesia: among nodes that do not report their logs, the node forces an election and then recovers', () => {
  const group = new Group();
  const log = group.log(1);
  const { term } = group.raft(1);
  group.legacy.add(1).add(3);
  group.lose(2, 4);
  group.run(100);
  assert.ok(group.raft(1).term > term);
  assert.equal(group.raft(2).hasAmnesia, false);
  assert.deepEqual(group.log(2).slice(0, log.length), log);
});

test('amnesia: a heartbeat that commits beyond the log reveals the loss', () => {
  const group = new Group();
  const raft = group.start(2, group.log(2).slice(0, 3));
  group.raft(1).ping();
  const heartbeat = group
    .raft(1)
    .ready()
    .messages.find(({ to }) => to === 2) as Message;
  assert.equal(heartbeat.msgType, MessageType.MsgHeartbeat);
  assert.equal(raft.step(heartbeat), 'entries-lost');
  group.run(5);
  assert.equal(raft.hasAmnesia, false);
  assert.deepEqual(group.log(2), group.log(1));
});
