/**
 * Draws a sequence of the manual's procedures for PD's members. Machines lose power at any moment of a procedure, and the
 * operator then repeats its step. Former members return with their disks and options after any later procedure.
 *
 * `MemberSite` checks timestamps and reads throughout. In addition, no current member may exit, and after a procedure
 * every majority of the members must serve.
 */

import { describeError, ignoreFault, must, utf8 } from '@tessera/base';
import { forgetTimeouts } from '@tessera/grpc';
import type { PdConfig } from '@tessera/pd';
import { KV } from '@tessera/proto/etcdserverpb';
import { Cluster } from '@tessera/proto/metapb';
import { PD_PORT, STORE_PORT } from '../clusters/product-nodes.ts';
import { hostOf } from '../world/sim-socket.ts';
import { MemberSite, type Slot } from './member-site.ts';

const STEPS = 6;
const MEMBERS_MAX = 5;
/** The manual has the operator wait for this long before a recovery, if former members may still be running. */
export const CUT_OFF_MS = 20_000;

const clientUrlOf = ({ pd }: Slot): string => `http://${hostOf(pd.id)}:${PD_PORT}`;

export interface ProceduresResult {
  readonly summary: string;
  readonly trace: readonly string[];
  readonly failure?: unknown;
}

export async function runProcedures(seed: number): Promise<ProceduresResult> {
  // The headers that earlier runs have cached would change the size of this run's frames.
  forgetTimeouts();
  const site = new MemberSite(seed);
  try {
    const names = await new Operator(site).run();
    return { summary: `${names.join(', ')}; ${site.counter} writes`, trace: site.trace };
  } catch (failure) {
    return { summary: `FAILED ${describeError(failure)}`, trace: site.trace, failure };
  }
}

class Operator {
  readonly #site: MemberSite;

  constructor(site: MemberSite) {
    this.#site = site;
  }

  get #members(): Slot[] {
    return this.#site.with('member');
  }

  async run(): Promise<string[]> {
    const site = this.#site;
    const { prng } = site;
    await this.#found(site.slots.slice(0, prng.pick([1, 3, 3, 5])));
    await site.startStores();
    site.startApplication();
    await this.#awaitWrite('the first write');
    const procedures = {
      join: () => this.#join(),
      remove: () => this.#remove(),
      replace: () => this.#replace(),
      'force-new-cluster': () => this.#recover(() => this.#forceNewCluster(), 1),
      rebuild: () => this.#recover(() => this.#rebuild(), 0),
      'pd-recover': () => this.#recover(() => this.#recoverWithTool(), 0),
    };
    const names: string[] = [];
    for (let step = 0; step < STEPS; step++) {
      const { length } = this.#members;
      const name = prng.pick<keyof typeof procedures>([
        ...(length < MEMBERS_MAX ? (['join', 'join', 'join', 'join', 'join'] as const) : []),
        ...(length > 1 ? (['remove', 'force-new-cluster'] as const) : []),
        ...(length > 2 ? (['replace', 'rebuild'] as const) : []),
        prng.pick(['force-new-cluster', 'rebuild', 'pd-recover'] as const),
      ]);
      names.push(name);
      site.note(`procedure: ${name}`);
      await procedures[name]();
      if (prng.chance(0.6)) await this.#checkMajority();
      if (prng.chance(0.5)) await this.#awaitWrite(`a write after ${name}`);
      if (prng.chance(0.6)) await this.#bringBackFormerMembers();
    }
    await this.#awaitWrite('the last write');
    return names;
  }

  async #found(slots: readonly Slot[]): Promise<void> {
    const listed = slots.map(({ pd }) => `pd${pd.id}=http://${hostOf(pd.id)}:2380`).join();
    for (const slot of slots) this.#site.wipe(slot, slots.length > 1 ? { 'initial-cluster': listed } : {});
    await this.#startAll(slots);
  }

  async #awaitWrite(what: string): Promise<void> {
    const { counter } = this.#site;
    // The first write may have begun before this call.
    await this.#site.until(what, () => this.#site.counter > counter + 1);
  }

  /** Returns whether machines have lost power before `isDone`. Short delays are as likely as long ones. */
  async #mayLosePower(actor: Slot, isDone: () => boolean): Promise<boolean> {
    const site = this.#site;
    const { prng } = site;
    if (prng.chance(0.4) || (await site.pass(2 ** (prng.float() * 12), isDone))) return false;
    const victims = prng.pick([[actor], this.#members, this.#members.filter(() => prng.chance(0.5))]);
    site.note(`power loss on ${victims.map(({ pd }) => pd.id)}`);
    for (const { pd } of victims) pd.crash();
    await site.pass(prng.int(0, 2000));
    return true;
  }

  /** Starts the members that are down, and waits until all report that they are ready. */
  async #startAll(slots: readonly Slot[], once: Partial<PdConfig> = {}): Promise<void> {
    const site = this.#site;
    const isDone = (): boolean => slots.every(({ pd }) => pd.up);
    do for (const slot of slots) site.launch(slot, once);
    while (await this.#mayLosePower(must(slots.at(-1), 'a member starts'), isDone));
    await site.until(`the start of ${slots.map(({ pd }) => pd.id)}`, isDone);
  }

  #spareSlot(): Slot {
    const site = this.#site;
    const empty = site.with('empty');
    return site.prng.pick(empty.length > 0 && site.prng.chance(0.6) ? empty : [...empty, ...site.with('former')]);
  }

  async #join(slot = this.#spareSlot()): Promise<void> {
    const others = this.#members;
    this.#site.wipe(slot, { join: others.map(clientUrlOf).join() });
    await this.#startAll([...others, slot]);
  }

  async #remove(slot = this.#site.prng.pick(this.#members), isRunning = true): Promise<void> {
    const site = this.#site;
    slot.role = 'former';
    let isRemoved = false;
    const request = async (): Promise<void> => {
      const url = `${clientUrlOf(site.prng.pick(this.#members))}/pd/api/v1/members/name/pd${slot.pd.id}`;
      const response = await site.env.network.request(url, { method: 'DELETE', timeoutMs: 8000 }).catch(ignoreFault);
      isRemoved ||= response?.status === 200 || response?.status === 404;
    };
    for (let attempt = 0; attempt < 100 && !isRemoved; attempt++) {
      const sent = request();
      await this.#mayLosePower(slot, () => isRemoved);
      for (const one of [...this.#members, ...(isRunning ? [slot] : [])]) site.launch(one);
      await site.wait('the request', sent);
      await site.pass(2000, () => isRemoved);
    }
    await site.until('the removal', () => isRemoved && this.#members.every(({ pd }) => pd.up));
  }

  async #replace(): Promise<void> {
    const slot = this.#site.prng.pick(this.#members);
    slot.pd.crash();
    await this.#remove(slot, false);
    await this.#join(slot);
  }

  /** Gives up all but `kept` members, which lose power, are suspended or are cut off, and runs the procedure. */
  async #recover(procedure: () => Promise<void>, kept: number): Promise<void> {
    const site = this.#site;
    const { prng } = site;
    const members = this.#shuffled(this.#members);
    const lost = members.slice(kept);
    const how = prng.pick(['power loss', 'power loss', 'suspension', 'partition'] as const);
    site.note(`${how} of ${lost.map(({ pd }) => pd.id)}`);
    for (const { pd } of members.slice(0, kept)) pd.crash();
    for (const slot of lost) slot.role = 'former';
    const suspended = how === 'suspension' ? lost.flatMap(({ pd }) => pd.process ?? []) : [];
    for (const process of suspended) process.pause();
    if (how === 'power loss') for (const { pd } of lost) pd.crash();
    // The recovered PD must not be on a machine that is cut off.
    for (const { pd } of site.with('former')) if (!lost.some((slot) => slot.pd === pd)) pd.crash();
    this.#unusable = how === 'partition' ? lost : [];
    site.isolate(this.#unusable, prng.chance(0.5));
    await site.pass(how === 'partition' ? CUT_OFF_MS + prng.int(0, 6000) : prng.int(3000, 9000));
    await procedure();
    this.#unusable = [];
    if (how === 'power loss') return;
    await this.#awaitWrite('a write after the recovery');
    site.note('the former members continue');
    site.heal();
    for (const process of suspended) if (process.alive) process.resume(prng);
    await site.pass(prng.int(0, 3000));
  }

  #unusable: readonly Slot[] = [];

  #usableSlot(): Slot {
    return this.#site.prng.pick(
      this.#site.slots.filter((slot) => slot.role !== 'member' && !this.#unusable.includes(slot)),
    );
  }

  async #forceNewCluster(): Promise<void> {
    await this.#startAll(this.#members, { 'force-new-cluster': true });
  }

  async #rebuild(): Promise<void> {
    const site = this.#site;
    const slot = this.#usableSlot();
    const once = { 'rebuild-from': `${hostOf(site.prng.pick(site.stores).id)}:${STORE_PORT}` };
    // A rebuild that has lost power is repeated on an empty directory.
    do {
      site.wipe(slot, {});
      site.launch(slot, once);
    } while ((await this.#mayLosePower(slot, () => slot.pd.up)) && slot.pd.down);
    await site.until('the rebuild', () => slot.pd.up);
  }

  /** Writes what TiKV's `pd-recover` does (tools/pd-recover/main.go). Its runbook stops the stores first. */
  async #recoverWithTool(): Promise<void> {
    const site = this.#site;
    const { clusterId } = site;
    const slot = this.#usableSlot();
    site.isApplicationPaused = true;
    for (const store of site.stores) store.kill();
    await site.pass(10_000);
    await this.#found([slot]);
    const u64 = (value: bigint): Uint8Array => Buffer.from(value.toString(16).padStart(16, '0'), 'hex');
    const nowMs = BigInt(Math.floor(site.env.clock.wallMs()));
    const writes = {
      '/pd/cluster_id': u64(clusterId),
      [`/pd/${clusterId}/alloc_id`]: u64(100_000_000n + BigInt(Math.floor(site.scheduler.nowMs)) * 10_000n),
      [`/pd/${clusterId}/raft`]: Cluster.encode({ id: clusterId }),
      [`/pd/${clusterId}/raft/status/raft_bootstrap_time`]: u64(nowMs * 1_000_000n),
    };
    const success = Object.entries(writes).map(
      ([key, value]) => ({ request: { kind: 'requestPut', value: { key: utf8(key), value } } }) as const,
    );
    const index = site.slots.indexOf(slot);
    while ((await site.wait('the tool', site.members.ask(index, KV.Txn, { success }))) === undefined)
      await site.pass(200);
    slot.pd.crash();
    await this.#startAll([slot]);
    await site.resetTimestamps(clientUrlOf(slot));
    await site.startStores();
    site.isApplicationPaused = false;
  }

  /** All members lose power, and only a majority returns. */
  async #checkMajority(): Promise<void> {
    const site = this.#site;
    const members = this.#shuffled(this.#members);
    await site.pass(site.prng.pick([0, 0, 50, 2000]));
    for (const { pd } of members) pd.crash();
    const majority = members.slice(0, Math.floor(members.length / 2) + 1);
    site.note(`all members lose power, and ${majority.map(({ pd }) => pd.id)} return`);
    for (const slot of majority) site.launch(slot);
    await this.#awaitWrite('a write with a majority of the members');
    await this.#startAll(members);
  }

  /** The current members may be down. The stores may have restarted since they last saw one, or may start last. */
  async #bringBackFormerMembers(): Promise<void> {
    const site = this.#site;
    const { prng } = site;
    const isPdDown = prng.chance(0.5);
    if (isPdDown) for (const { pd } of this.#members) pd.crash();
    if (isPdDown && prng.chance(0.5)) {
      site.note('the stores lose power');
      for (const { pd } of site.with('former')) pd.crash();
      for (const store of site.stores) store.crash();
      await site.startStores();
    }
    if (prng.chance(0.3)) {
      site.note('the stores lose power, and start last');
      for (const store of site.stores) store.crash();
    }
    for (const slot of site.with('former')) if (prng.chance(0.8)) site.launch(slot);
    await site.pass(prng.int(0, 10_000));
    await this.#startAll(this.#members);
    await site.startStores();
  }

  #shuffled(slots: readonly Slot[]): Slot[] {
    const ranked = slots.map((slot) => ({ slot, rank: this.#site.prng.u32() }));
    return ranked.sort((a, b) => a.rank - b.rank).map(({ slot }) => slot);
  }
}
