/**
 * Members restart with less than they acknowledged: an empty directory, a truncated journal, or an older copy of the
 * directory. No id or timestamp may be allocated twice and no acknowledged setting may be lost. A member that is
 * rejected must name the steps to rejoin, and those steps must work.
 *
 * Any 20 consecutive seeds cover all combinations of damage and situation. For a long run with fresh seeds:
 * `PD_FROM=$RANDOM PD_SEEDS=400 node --test packages/pd/src/members/amnesia.test.ts`.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import { MemoryDisk } from '@tessera/env/memory';
import { GrpcError } from '@tessera/grpc';
import * as pdpb from '@tessera/proto/pdpb';
import type { PdConfig } from '../config/items.ts';
import { createPd } from '../testing/create-pd.ts';
import { Trio } from '../testing/trio.ts';

const DAMAGES = ['empty directory', 'truncated journal', 'copy of a stopped member', 'copy of a live member'] as const;
const SITUATIONS = [
  'the leader is alive',
  'the leader is alive and the third member is down',
  'only a lagging member is up',
  'all members restart at once',
  'the damaged member starts first',
] as const;

const SEEDS = Number(process.env['PD_SEEDS'] ?? 20);
const FROM = Number(process.env['PD_FROM'] ?? 0);
const SETTING = 'leader-schedule-limit';
const ALL = [0, 1, 2];

class Run {
  readonly trio = new Trio();
  /** The error with which a member last exited by itself. */
  readonly exits = new Map<number, unknown>();
  #clusterId = 0n;
  #lastId = 0;
  #lastTimestamp = 0n;
  #acknowledged = 0;
  #attempted = 100;

  /** Starts a member without waiting for it, as a supervisor does. */
  launch(i: number, changes: Partial<PdConfig> = {}): void {
    const { trio } = this;
    this.exits.delete(i);
    const exited = (error: unknown): void => {
      trio.running.delete(i);
      this.exits.set(i, error);
    };
    createPd(trio.env(i), trio.config(i, changes)).then((pd) => {
      this.#clusterId ||= pd.clusterId;
      trio.running.set(i, pd);
      void pd.stopped.then((error) => error === undefined || exited(error));
    }, exited);
  }

  async until(what: string, condition: () => boolean | Promise<boolean>): Promise<void> {
    const deadlineMs = this.trio.clock.monotonicMs() + 20_000;
    while (!(await condition())) {
      assert.ok(this.trio.clock.monotonicMs() < deadlineMs, `timed out waiting for ${what}`);
      await this.trio.pass(100);
    }
  }

  /** Allocates an id and a timestamp, then reads and changes the setting. False if no member served all of it. */
  async work(): Promise<boolean> {
    for (const [i, pd] of [...this.trio.running]) {
      assert.equal(pd.clusterId, this.#clusterId);
      try {
        if (await this.#workOn(i)) return true;
      } catch (error) {
        if (!(error instanceof GrpcError || (error as Error).name === 'NetworkError')) throw error;
      }
    }
    return false;
  }

  async #workOn(i: number): Promise<boolean> {
    const { trio } = this;
    const { id } = await trio.call(i, pdpb.PD.AllocID, { count: 1 }, { timeoutMs: 1000 });
    assert.ok(id > this.#lastId, `id ${id} was allocated after id ${this.#lastId}`);
    this.#lastId = id;
    const timestamp = await trio.timestamp(i);
    assert.ok(timestamp > this.#lastTimestamp, `timestamp ${timestamp} was allocated after ${this.#lastTimestamp}`);
    this.#lastTimestamp = timestamp;
    const { status, json } = await trio.http(i, '/config/schedule');
    if (status !== 200) return false;
    const value = (json as Record<string, number>)[SETTING] ?? 0;
    assert.ok(value >= this.#acknowledged, `the setting was acknowledged as ${this.#acknowledged} but reads ${value}`);
    if ((await trio.http(i, '/config', 'POST', { [SETTING]: ++this.#attempted })).status !== 200) return false;
    this.#acknowledged = this.#attempted;
    return true;
  }

  served(): Promise<void> {
    return this.until('the cluster to serve', () => this.work());
  }

  async workFor(durationMs: number): Promise<void> {
    for (let passedMs = 0; passedMs < durationMs; passedMs += 500) {
      await this.trio.pass(500);
      await this.work();
    }
  }

  disk(i: number): MemoryDisk {
    return this.trio.disks[i] as MemoryDisk;
  }

  /** Follows the steps in the error message. */
  async rejoin(i: number, through: number): Promise<void> {
    const { trio } = this;
    const message = String(this.exits.get(i));
    const id = /tessera ctl member delete id (\d+).*--join/s.exec(message)?.[1];
    assert.ok(id !== undefined, `the member exited without the steps to rejoin: ${message}`);
    await this.until('the removal', async () => {
      return (await trio.http(through, `/members/id/${id}`, 'DELETE')).status === 200;
    });
    trio.disks[i] = new MemoryDisk({ clock: trio.clock });
    this.launch(i, { 'initial-cluster': '', join: `http://127.0.0.1:${2379 + 10 * through}` });
    await this.until('the member to rejoin', () => trio.running.has(i));
  }
}

async function truncateJournal(disk: MemoryDisk, random: Prng): Promise<void> {
  const name = (await disk.list('pd/journal')).findLast((file) => file.endsWith('.log'));
  const file = await disk.open(`pd/journal/${name}`, 'read-write');
  await file.truncate(random.int(0, await file.sizeBytes()));
  await file.sync();
  await file.close();
}

for (let seed = FROM; seed < FROM + SEEDS; seed++) {
  const damage = DAMAGES[seed % DAMAGES.length];
  const situation = SITUATIONS[seed % SITUATIONS.length];
  test(`member amnesia, seed ${seed}: ${damage} while ${situation}`, async () => {
    const random = new Prng(seed + 1);
    const run = new Run();
    const { trio } = run;
    for (const i of ALL) {
      run.launch(i);
      await trio.pass(random.int(0, 300));
    }
    await run.until('the first start', () => trio.running.size === 3);
    await run.served();
    let leader = await trio.leader(0);
    const victim = (leader + random.int(1, 3)) % 3;
    const lagging = 3 - leader - victim;
    if (damage === 'copy of a stopped member') await trio.stop(victim);
    const copy = run.disk(victim).afterCrash();
    if (damage === 'copy of a stopped member') {
      run.launch(victim);
      await run.until('the restart', () => trio.running.has(victim));
    } else {
      await run.served();
    }
    // The member that is about to lag learns that the victim has moved on from the copy.
    await trio.pass(2000);
    const thirdIsDown = situation !== 'the leader is alive';
    if (thirdIsDown) trio.kill(lagging);
    await run.served();
    // Either of the two members that hold the latest writes may be the one that is damaged.
    const leaderIsDown = !situation?.startsWith('the leader is alive');
    if (leaderIsDown && random.chance(0.5)) {
      await trio.http(leader, `/leader/transfer/${Trio.names[victim]}`, 'POST');
      await run.served();
    }
    await trio.pass(random.int(0, 1500));
    trio.kill(victim);
    if (leaderIsDown) trio.kill(leader);
    if (damage === 'empty directory') trio.disks[victim] = new MemoryDisk({ clock: trio.clock });
    else if (damage === 'truncated journal') await truncateJournal(run.disk(victim), random);
    else trio.disks[victim] = copy;

    if (situation === 'only a lagging member is up') run.launch(lagging);
    await trio.pass(random.int(0, 1500));
    run.launch(victim);
    if (situation === 'the damaged member starts first') await trio.pass(2000);
    if (situation === 'the damaged member starts first' || situation === 'all members restart at once') {
      run.launch(lagging);
    }
    if (situation === 'all members restart at once') run.launch(leader);
    await run.workFor(3000);
    if (run.exits.has(victim)) {
      // A supervisor restarts it, and it must be rejected again.
      run.launch(victim);
      await run.until('the second rejection', () => run.exits.has(victim));
    }

    if (thirdIsDown && !leaderIsDown) run.launch(lagging);
    if (leaderIsDown && situation !== 'all members restart at once') run.launch(leader);
    await run.until('the intact members', () => trio.running.has(leader) && trio.running.has(lagging));
    await run.served();
    await run.until('the victim to serve or exit', () => trio.running.has(victim) || run.exits.has(victim));
    if (run.exits.has(victim)) await run.rejoin(victim, lagging);
    // The repaired cluster tolerates the loss of its leader again.
    await trio.pass(1000);
    await run.served();
    leader = await trio.leader(lagging);
    trio.kill(leader);
    await run.served();
    assert.deepEqual([...run.exits], []);
    await trio.close();
  });
}
