/**
 * A three-node Raft group of Tessera and raft-rs nodes, on a network that loses and reorders messages. No node may
 * apply a different entry than the other nodes, or serve a stale read. When the network heals, all nodes must converge.
 */
import { must, Prng, toHex, utf8 } from '@tessera/base';
import { Message, MessageType } from '@tessera/raft';
import { type Command, ourNode, type RaftNode, raftRsNode } from './nodes.ts';

const VOTERS = [1, 2, 3];
const STEPS = 2500;
/** The rounds allowed for convergence after the faults, enough for several elections. */
const ROUNDS_MAX = 600;
const LOSS = 0.03;

/** The IDs of the Tessera nodes in each mix. */
const MIXES = [[1], [2], [3], [1, 2], [2, 3]] as const;

interface Packet {
  readonly from: number;
  readonly to: number;
  readonly bytes: Uint8Array;
}

export interface GroupResult {
  readonly entries: number;
  readonly snapshots: number;
  readonly reads: number;
  /** The implementations that have been leader. */
  readonly leaders: ReadonlySet<string>;
}

class Group {
  readonly nodes: readonly RaftNode[];
  readonly prng: Prng;
  readonly leaders = new Set<string>();
  /** The applied entries by index. */
  readonly log = new Map<number, string>();
  readonly #applied = new Map<number, number>();
  /** For each read context, the highest index that any node had applied when the read began. */
  readonly #reads = new Map<string, number>();
  readonly stalled = new Set<number>();
  #packets: Packet[] = [];
  /** The node that is partitioned from the rest. */
  cut = 0;
  loss = LOSS;
  snapshots = 0;
  reads = 0;

  constructor(program: string, seed: number) {
    this.prng = new Prng(seed);
    const ours: readonly number[] = this.prng.pick(MIXES);
    this.nodes = VOTERS.map((id) =>
      ours.includes(id) ? ourNode(new Prng(seed * 10 + id), id, VOTERS) : raftRsNode(program, id, VOTERS),
    );
  }

  get highest(): number {
    return Math.max(0, ...this.#applied.values());
  }

  get isWhole(): boolean {
    const { highest } = this;
    return this.stalled.size === 0 && VOTERS.every((id) => this.#applied.get(id) === highest);
  }

  async run(node: RaftNode, command: Command): Promise<void> {
    const { sent, applied, reads, snapshot } = await node.run(command);
    for (const bytes of sent) this.#packets.push({ from: node.id, to: Message.decode(bytes).to, bytes });
    if (snapshot !== undefined) {
      this.snapshots++;
      this.stalled.delete(node.id);
      this.#applied.set(node.id, snapshot);
    }
    for (const { index, term, data } of applied) {
      const entry = `${term} ${data}`;
      const known = this.log.get(index) ?? entry;
      if (known !== entry) throw new Error(`entry ${index} is "${entry}" at node ${node.id}, and was "${known}"`);
      const before = this.#applied.get(node.id) ?? 0;
      if (index !== before + 1) throw new Error(`node ${node.id} applies ${index} after ${before}`);
      this.log.set(index, entry);
      this.#applied.set(node.id, index);
    }
    for (const { index, context } of reads) {
      const least = this.#reads.get(context) ?? 0;
      if (index < least)
        throw new Error(`node ${node.id} reads at ${index}, but ${least} was applied before its request`);
      this.reads++;
    }
  }

  async read(node: RaftNode, number: number): Promise<void> {
    const bytes = utf8(String(number).padStart(16, '0'));
    this.#reads.set(toHex(bytes), this.highest);
    await this.run(node, { kind: 'read', bytes });
  }

  async deliver(): Promise<void> {
    const [packet] = this.#packets.splice(this.prng.int(0, this.#packets.length + 1), 1);
    if (packet === undefined) return;
    const { from, to, bytes } = packet;
    const isLost = this.prng.chance(this.loss) || this.cut === to || this.cut === from;
    if (!isLost) await this.run(this.#node(to), { kind: 'step', bytes });
    if (Message.decode(bytes).msgType !== MessageType.MsgSnapshot) return;
    await this.run(this.#node(from), { kind: isLost ? 'lost' : 'arrived', to });
  }

  #node(id: number): RaftNode {
    return must(this.nodes[id - 1], 'a node of the group');
  }

  async deliverAll(): Promise<void> {
    while (this.#packets.length > 0) await this.deliver();
  }

  async tick(): Promise<void> {
    for (const node of this.nodes) await this.run(node, { kind: 'tick' });
  }

  async leader(): Promise<RaftNode | undefined> {
    for (const node of this.nodes) {
      if (!(await node.leads())) continue;
      this.leaders.add(node.name);
      return node;
    }
    return undefined;
  }
}

async function step(group: Group, number: number): Promise<void> {
  const { prng } = group;
  const node = prng.pick(group.nodes);
  const dice = prng.int(0, 100);
  if (dice < 18) await group.tick();
  else if (dice < 30) await group.run(node, { kind: 'propose', bytes: utf8(String(number)) });
  else if (dice < 33) await group.read(node, number);
  else if (dice === 33) {
    const leader = await group.leader();
    if (leader !== undefined) await group.run(leader, { kind: 'transfer', to: node.id });
  } else if (dice === 34) group.cut = group.cut === 0 && prng.chance(0.5) ? node.id : 0;
  else if (dice === 35) await group.run(node, { kind: 'compact' });
  else if (dice === 36 && node.name === 'ours' && group.stalled.size === 0 && !(await node.leads())) {
    group.stalled.add(node.id);
    await group.run(node, { kind: 'stall' });
  } else for (let i = 0; i < 3; i++) await group.deliver();
}

/** Runs one group and throws on a violation. `program` is the raft-rs node's binary. */
export async function runGroup(program: string, seed: number): Promise<GroupResult> {
  const group = new Group(program, seed);
  try {
    for (let i = 0; i < STEPS; i++) await step(group, i);
    group.cut = 0;
    group.loss = 0;
    const before = group.highest;
    for (let round = 0; round < ROUNDS_MAX; round++) {
      await group.tick();
      await group.deliverAll();
      const leader = round % 20 === 0 ? await group.leader() : undefined;
      if (leader !== undefined) await group.run(leader, { kind: 'propose', bytes: utf8('end') });
      if (group.highest > before && group.isWhole) {
        const { snapshots, reads, leaders } = group;
        return { entries: group.highest, snapshots, reads, leaders };
      }
    }
    throw new Error(`the group has not converged after ${ROUNDS_MAX} rounds without faults`);
  } finally {
    for (const node of group.nodes) node.close();
  }
}
