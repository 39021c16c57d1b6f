/**
 * A seeded chaos test with three members. It injects kills, partitions, clock steps and leadership transfers while
 * clients request timestamps and increment a counter with compare-and-swap. Use `PD_SEEDS=n PD_FROM=m` for more seeds.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, Prng, utf8 } from '@tessera/base';
import { GrpcError } from '@tessera/grpc';
import * as etcd from '@tessera/proto/etcdserverpb';
import * as pdpb from '@tessera/proto/pdpb';
import type { Pd } from '../pd-api.ts';
import { Trio } from '../testing/trio.ts';

const SEEDS = Number(process.env['PD_SEEDS'] ?? 2);
const FROM = Number(process.env['PD_FROM'] ?? 1);
const RUN_MS = 25_000;
const STEP_MS = 20;
const CALL = { timeoutMs: 1000 };
const KEY = utf8('count');

/** Checks monotonicity: a response must not be older than any value that was known when its request was sent. */
class Growing {
  last = 0n;
  answers = 0;

  /** With `isNew`, all responses must also be distinct. */
  async ask(what: string, question: () => Promise<bigint | undefined>, isNew: boolean): Promise<void> {
    const floor = this.last;
    const answer = await question().catch((error: unknown) => {
      if (error instanceof GrpcError) return undefined;
      throw error;
    });
    if (answer === undefined) return;
    assert.ok(isNew ? answer > floor : answer >= floor, `${what}: ${answer} after ${floor}`);
    if (answer > this.last) this.last = answer;
    this.answers++;
  }
}

class Chaos {
  readonly trio = new Trio();
  readonly random: Prng;
  readonly timestamps = new Growing();
  readonly count = new Growing();
  readonly counted = new Set<bigint>();
  readonly #underWay = new Set<Promise<void>>();
  #failure: unknown;

  constructor(seed: number) {
    this.random = new Prng(seed);
  }

  /** Returns a client of a random member, which may be the leader, a follower, or down. */
  #start(work: Promise<void>): void {
    const done = work.catch((error: unknown) => {
      this.#failure ??= error;
    });
    this.#underWay.add(done);
    void done.finally(() => this.#underWay.delete(done));
  }

  askAll(clusterId: bigint): void {
    for (const i of [0, 1, 2]) {
      const client = this.trio.client(i);
      const timestamp = async (): Promise<bigint | undefined> => {
        const answer = await client.unary(pdpb.PD.GetMinTS, { header: { clusterId } }, CALL);
        return (BigInt(answer.timestamp?.physical ?? 0) << 18n) + BigInt(answer.timestamp?.logical ?? 0);
      };
      this.#start(this.timestamps.ask('timestamp', timestamp, true));
      if (this.random.chance(0.3)) this.#start(this.count.ask('count', () => this.#increment(i), false));
    }
  }

  /**
   * Increments the counter with compare-and-swap. The value read must be at least as new as every earlier known value.
   */
  async #increment(i: number): Promise<bigint> {
    const client = this.trio.client(i);
    const { kvs } = await client.unary(etcd.KV.Range, { key: KEY }, CALL);
    const value = kvs[0]?.value ?? utf8('0');
    const read = BigInt(fromUtf8(value));
    const unchanged = {
      key: KEY,
      target: 2,
      result: 0,
      targetUnion: { kind: 'modRevision', value: kvs[0]?.modRevision ?? 0 },
    };
    const put = { request: { kind: 'requestPut', value: { key: KEY, value: utf8(String(read + 1n)) } } };
    const request = { compare: [unchanged], success: [put] } as etcd.TxnRequestInit;
    const answer = await client.unary(etcd.KV.Txn, request, CALL).catch(() => undefined);
    if (answer?.succeeded !== true) return read;
    assert.ok(!this.counted.has(read + 1n), `${read + 1n} was counted twice`);
    this.counted.add(read + 1n);
    return read + 1n;
  }

  /** Injects one fault and later heals it. */
  async disturb(): Promise<void> {
    const { trio, random } = this;
    const victim = random.int(0, 3);
    const machine = trio.machines.get(victim);
    const kind = random.int(0, 5);
    if (kind <= 1) {
      trio.kill(victim);
      await this.run(random.int(0, 2500));
      await trio.start([victim]);
    } else if (kind === 2) {
      machine?.cut(true);
      await this.run(random.int(100, 4000));
      machine?.cut(false);
    } else if (kind === 3 && machine !== undefined) {
      machine.wallOffsetMs = random.int(-60_000, 60_000);
    } else {
      void trio.network.request(`http://127.0.0.1:${2379 + 10 * victim}/pd/api/v1/leader/resign`, { method: 'POST' });
    }
  }

  async run(durationMs: number): Promise<void> {
    const [pd] = this.trio.running.values() as Iterable<Pd>;
    for (let passedMs = 0; passedMs < durationMs; passedMs += STEP_MS * 5) {
      if (pd !== undefined) this.askAll(pd.clusterId);
      await this.trio.pass(STEP_MS * 5);
      if (this.#failure !== undefined) throw this.#failure;
    }
  }

  async end(): Promise<void> {
    await this.trio.during(Promise.all(this.#underWay));
    if (this.#failure !== undefined) throw this.#failure;
    await this.trio.close();
  }
}

for (let seed = FROM; seed < FROM + SEEDS; seed++) {
  test(`members under seed ${seed}: timestamps and counters increase across leader changes`, async () => {
    const chaos = new Chaos(seed);
    const { trio } = chaos;
    await trio.start();
    while (trio.clock.monotonicMs() < RUN_MS) {
      await chaos.run(chaos.random.int(200, 1500));
      await chaos.disturb();
    }
    // Without further faults, the cluster becomes available again.
    const before = chaos.timestamps.answers;
    await chaos.run(4000);
    assert.ok(chaos.timestamps.answers > before + 10, 'timestamps after all is well again');
    assert.ok(chaos.counted.size > 10, `${chaos.counted.size} counted`);
    await chaos.end();
  });
}
