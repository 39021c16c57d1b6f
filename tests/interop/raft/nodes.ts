/** A common interface for Tessera's Raft node and a raft-rs node: each takes a command and returns its effects. */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { type Prng, toHex } from '@tessera/base';
import { ConfState, MemoryStorage, Message, Raft, Snapshot, SnapshotMetadata } from '@tessera/raft';

/**
 * `stall` applies only to Tessera nodes: the state machine cannot proceed, and the node requests a snapshot until it
 * gets one.
 */
export type Command =
  | { readonly kind: 'tick' | 'compact' | 'stall' }
  | { readonly kind: 'step' | 'propose' | 'read'; readonly bytes: Uint8Array }
  /** `arrived` and `lost` report the outcome of a snapshot that the node sent. */
  | { readonly kind: 'transfer' | 'arrived' | 'lost'; readonly to: number };

export interface Outcome {
  readonly sent: Uint8Array[];
  readonly applied: { readonly index: number; readonly term: number; readonly data: string }[];
  readonly reads: { readonly index: number; readonly context: string }[];
  /** The index of the snapshot that replaced the node's log. */
  snapshot: number | undefined;
}

export interface RaftNode {
  readonly id: number;
  readonly name: 'ours' | 'raft-rs';
  run(command: Command): Promise<Outcome>;
  leads(): Promise<boolean>;
  close(): void;
}

function nothing(): Outcome {
  return { sent: [], applied: [], reads: [], snapshot: undefined };
}

/** `program` is the binary built from `src/main.rs`. */
export function raftRsNode(program: string, id: number, voters: readonly number[]): RaftNode {
  const child = spawn(program, [String(id), voters.join(',')], { stdio: ['pipe', 'pipe', 'inherit'] });
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const ask = async (text: string): Promise<string[]> => {
    child.stdin.write(`${text}\n`);
    const answer: string[] = [];
    for (;;) {
      const { value, done } = await lines.next();
      if (done === true) throw new Error(`raft-rs ended at "${text.slice(0, 200)}"`);
      if (value === '.') return answer;
      answer.push(value);
    }
  };
  return {
    id,
    name: 'raft-rs',
    async run(command) {
      const argument = 'bytes' in command ? toHex(command.bytes) : 'to' in command ? String(command.to) : '';
      const outcome = nothing();
      for (const line of await ask(`${command.kind} ${argument}`)) {
        const [word, first = '', second = '', third = ''] = line.split(' ');
        if (word === 'send') outcome.sent.push(Buffer.from(first, 'hex'));
        else if (word === 'apply') outcome.applied.push({ index: Number(first), term: Number(second), data: third });
        else if (word === 'read') outcome.reads.push({ index: Number(first), context: second });
        else if (word === 'snapshot') outcome.snapshot = Number(first);
      }
      return outcome;
    },
    leads: async () => (await ask('leads')).includes('leads true'),
    close: () => void child.kill(),
  };
}

class Storage extends MemoryStorage {
  applied = 0;

  override snapshot(): Snapshot | undefined {
    if (this.applied === 0) return undefined;
    const snapshot = new Snapshot();
    snapshot.metadata = new SnapshotMetadata();
    snapshot.metadata.index = this.applied;
    snapshot.metadata.term = this.term(this.applied) ?? 0;
    snapshot.metadata.confState = this.initialState().confState;
    return snapshot;
  }
}

export function ourNode(prng: Prng, id: number, voters: readonly number[]): RaftNode {
  const confState = new ConfState();
  confState.voters = voters;
  const storage = new Storage(confState);
  const raft = new Raft({
    id,
    storage,
    random: (bound) => prng.int(0, bound),
    electionTicks: 10,
    heartbeatTicks: 2,
    preVote: true,
    checkQuorum: true,
    skipBroadcastCommit: true,
  });
  return {
    id,
    name: 'ours',
    async run(command) {
      if (command.kind === 'tick') raft.tick();
      else if (command.kind === 'compact') storage.compact(raft.applied);
      else if (command.kind === 'stall') {
        raft.retire();
        raft.requestSnapshot(true);
      } else if (command.kind === 'step') raft.step(Message.decode(command.bytes));
      else if (command.kind === 'propose') raft.propose(command.bytes);
      else if (command.kind === 'read') raft.readIndex(command.bytes);
      else if (command.kind === 'transfer') raft.transferLeader(command.to);
      else if ('to' in command) raft.reportSnapshot(command.to, command.kind === 'arrived');
      return work(raft, storage);
    },
    leads: async () => raft.isLeader,
    close: () => {},
  };
}

function work(raft: Raft, storage: Storage): Outcome {
  const outcome = nothing();
  while (raft.hasReady()) {
    const { messages, append, apply, readStates } = raft.ready();
    const responses = append?.responses.filter(({ to }) => to !== raft.id) ?? [];
    for (const message of [...messages, ...responses]) outcome.sent.push(Message.encode(message));
    if (append !== undefined) {
      if (append.snapshot !== undefined) {
        raft.resume();
        outcome.snapshot = append.snapshot.metadata?.index ?? 0;
        storage.applied = outcome.snapshot;
        storage.applySnapshot(append.snapshot);
      }
      if (append.hardState !== undefined) storage.setHardState(append.hardState);
      storage.append(append.entries);
      raft.onAppended(append);
    }
    for (const { index, context } of readStates) outcome.reads.push({ index, context: toHex(context) });
    if (apply === undefined) continue;
    for (const { index, term, data } of apply.entries) outcome.applied.push({ index, term, data: toHex(data) });
    raft.onApplied(apply);
    storage.applied = raft.applied;
  }
  return outcome;
}
