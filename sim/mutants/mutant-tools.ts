/** The longer method replacements that `mutants.ts` uses. */
import { utf8 } from '@tessera/base';
import { BATCH_DELETE_RANGE, BATCH_PUT, BatchCursor, CF, type KvEngine, WriteBatch } from '@tessera/engine';
import { RaftStore } from '@tessera/raftstore';

type Peer = ReturnType<RaftStore['createPeer']>;

/** Replaces a method, and returns a function that restores it. `make` receives the original. */
export function replace<T, K extends keyof T>(owner: T, name: K, make: (original: T[K]) => T[K]): () => void {
  const original = owner[name];
  owner[name] = make(original);
  return () => {
    owner[name] = original;
  };
}

/** Applies `change` to every peer that is created from now on. */
export function onPeers(change: (peer: Peer, store: RaftStore) => void): () => void {
  const create = RaftStore.prototype.createPeer;
  RaftStore.prototype.createPeer = function (this: RaftStore, ...given) {
    const peer = create.apply(this, given);
    change(peer, this);
    return peer;
  };
  return () => {
    RaftStore.prototype.createPeer = create;
  };
}

/** Makes a leader use this lease even if its voters report a shorter election timeout. */
export function leaseOf(leaseMs: number): (peer: Peer) => void {
  return (peer) => {
    const updateTimeouts = peer.updateTimeouts.bind(peer);
    peer.updateTimeouts = (remoteStores) => {
      const lying = Object.create(remoteStores, {
        leaseMs: { value: () => leaseMs },
        electionMs: { value: remoteStores.electionMs.bind(remoteStores) },
        graceMs: { value: remoteStores.graceMs.bind(remoteStores) },
        kindOf: { value: remoteStores.kindOf.bind(remoteStores) },
      });
      updateTimeouts(lying);
    };
  };
}

type Receiver = ReturnType<RaftStore['snapshots']['receiver']>;

export function completeAnyhow(receiver: Receiver): Receiver {
  const finish = receiver.finish.bind(receiver);
  receiver.finish = async () => {
    try {
      await finish();
    } catch (error) {
      if (!String(error).includes('the transfer was aborted')) throw error;
      Object.defineProperty(receiver, 'complete', { value: true });
    }
  };
  return receiver;
}

/** How long the mutant delays a batched write. It is long enough for leadership to move away and back. */
const HELD_MS = 200;

export function holdGathered(peer: Peer, store: RaftStore): void {
  const flush = peer.flush.bind(peer);
  let checkedInTerm = 0;
  const write = peer.write.bind(peer);
  peer.write = (batch, listener, nowMs) => {
    if (peer.unproposedWrites === 0) {
      checkedInTerm = peer.raft.term;
      store.env.clock.setTimer(HELD_MS, () => store.guard(() => flushInAnyTerm(peer, flush, checkedInTerm)));
    }
    write(batch, listener, nowMs);
  };
  peer.flush = () => {};
}

/** Makes the peer propose its writes as if it were still in the term in which they were checked. */
function flushInAnyTerm(peer: Peer, flush: Peer['flush'], checkedInTerm: number): void {
  const { raft } = peer;
  if (peer.destroyed) return;
  const propose = raft.propose.bind(raft);
  Object.defineProperty(raft, 'term', { value: checkedInTerm, configurable: true });
  raft.propose = (data) => {
    Reflect.deleteProperty(raft, 'term');
    Reflect.deleteProperty(raft, 'propose');
    return propose(data);
  };
  flush(0);
  Reflect.deleteProperty(raft, 'term');
  Reflect.deleteProperty(raft, 'propose');
}

/** Adds a row that other replicas lack to every hundredth data batch, outside the keys that clients read. */
export function alterSome(engine: KvEngine): KvEngine {
  const write = engine.write.bind(engine);
  let batches = 0;
  engine.write = (batch) => {
    const sequence = write(batch);
    if (batch.count < 2 || ++batches % 100 !== 0) return sequence;
    const extra = new WriteBatch(64);
    extra.put(CF.write, utf8(`zq${batches}`), utf8('extra'));
    return write(extra);
  };
  return engine;
}

/** Writes the applied index and then the data as two batches, so that a memtable switch can separate them. */
export function writeApart(engine: KvEngine): KvEngine {
  const write = engine.write.bind(engine);
  engine.write = (batch) => {
    const raft = new WriteBatch(256);
    const data = new WriteBatch(1024);
    const bytes = batch.encoded();
    const cursor = new BatchCursor(bytes);
    while (cursor.next()) {
      const part = cursor.cf === CF.raft ? raft : data;
      const key = bytes.subarray(cursor.keyStart, cursor.keyEnd);
      const value = bytes.subarray(cursor.valueStart, cursor.valueEnd);
      if (cursor.kind === BATCH_PUT) part.put(cursor.cf, key, value);
      else if (cursor.kind === BATCH_DELETE_RANGE) part.deleteRange(cursor.cf, key, value);
      else part.delete(cursor.cf, key);
    }
    write(raft);
    return write(data);
  };
  return engine;
}
