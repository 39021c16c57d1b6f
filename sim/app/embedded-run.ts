/** A run of the application on an embedded database, whose owners lose power, exit, stall and hand over the directory. */
import { concatBytes, Prng, quoteKey } from '@tessera/base';
import { encodeBytes, keyspacePrefix } from '@tessera/codec';
import { PD } from '@tessera/proto/pdpb';
import { checkAging } from '../checks/aging.ts';
import { CheckFailure } from '../checks/check-failure.ts';
import { writeSecrets } from '../clusters/features.ts';
import { denyMemory } from '../clusters/scarce-memory.ts';
import { drawSlowFlush } from '../faults/stall-faults.ts';
import type { Act } from '../runner/plan.ts';
import { CLIENTS, PlannedRun } from '../runner/planned-run.ts';
import { Application } from './application.ts';
import { EmbeddedSite } from './embedded-site.ts';

const POWER_CHECK_MS = 20;

export class EmbeddedRun extends PlannedRun {
  readonly #site = new EmbeddedSite(this);
  readonly #application = new Application(this, this.#site);
  readonly #processes = this.draws.pick('processes', [1, 2, CLIENTS, CLIENTS]);

  override async run(): Promise<string> {
    const site = this.#site;
    const application = this.#application;
    using _registry = { [Symbol.dispose]: site.registry.watch() };
    const restoreMemory = denyMemory(this.options.seed, this.scenario.memoryDenials ?? 0);
    using _memory = { [Symbol.dispose]: restoreMemory };
    await writeSecrets(site.disk);
    await this.followPlan(({ id, act, salt }) => {
      const text = this.#act(act, new Prng(salt));
      if (text !== undefined) this.trace.note(`#${id} ${text}`);
    });
    this.trace.note('the faults end');
    restoreMemory();
    site.disk.faults = {};
    site.diskSpeed.fault = undefined;
    // The database may be idle when the last calls arrive.
    await this.pass(this.draws.costly('quiet ms', 0, [0, 25_000]));
    await this.serveLastCalls(application);
    await application.checkQuietly();
    if (this.scenario.ages === true) await checkAging(this, application, () => [site]);
    const leak = (await this.wait(application.close())) ?? site.disk.openFiles.map((path) => `${path} is open`)[0];
    if (leak !== undefined) throw new CheckFailure('leak', leak);
    return JSON.stringify({ digest: this.trace.digest, ...application.counts, owners: site.claims });
  }

  #slowFlushes(prng: Prng): string {
    const { diskSpeed } = this.#site;
    const fault = drawSlowFlush(prng);
    diskSpeed.fault = fault;
    this.scheduler.after(prng.int(500, 4000), () => {
      if (diskSpeed.fault === fault) diskSpeed.fault = undefined;
    });
    return `syncs of SST files take ${fault.delayMs} ms`;
  }

  #act(act: Act, prng: Prng): string | undefined {
    const { disk, owner } = this.#site;
    switch (act) {
      case 'call':
        this.#application.act(prng, prng.int(0, this.#processes));
        return undefined;
      case 'kill':
        if (prng.chance(0.5)) owner?.kill();
        else if (owner?.process.paused === false) void owner.close();
        return 'the owner exits';
      case 'pause':
        owner?.stall(prng);
        return undefined;
      case 'crash':
        return this.#reboot(prng);
      case 'crash-at':
        disk.faults.powerCutAt = disk.operations + prng.int(1, 40);
        this.#awaitPowerLoss(prng);
        return `power loss in disk operation ${disk.faults.powerCutAt}`;
      case 'sync-error':
        disk.faults.syncFails = true;
        // The state after a failed sync is unknown, so the machine reboots.
        this.scheduler.after(prng.int(50, 500), () => this.trace.note(this.#reboot(prng)));
        return 'the next sync fails';
      case 'disk-fills':
        disk.faults.limitBytes = disk.usedBytes + prng.pick([0, 20_000, 200_000]);
        this.scheduler.after(prng.int(200, 3000), () => delete disk.faults.limitBytes);
        return `the disk is limited to ${disk.faults.limitBytes} bytes`;
      case 'slow-flush':
        return this.#slowFlushes(prng);
      case 'time-jump':
        return this.jump(prng);
      case 'split':
        return this.#split(prng);
      default:
        throw new Error(`an embedded run does not support ${act}`);
    }
  }

  #split(prng: Prng): string {
    const { owner } = this.#site;
    const { key, isRaw } = this.#application.splitKey(prng);
    const stored = this.scenario.apiVersion === 2 ? concatBytes(keyspacePrefix(isRaw ? 'raw' : 'txn', 0), key) : key;
    const request = { splitKeys: [encodeBytes(stored)], retryLimit: 1 };
    void owner?.opened.then(() => owner.attempt(() => owner.client.pd.call(PD.SplitRegions, request)));
    return `split at ${quoteKey(key)}`;
  }

  #awaitPowerLoss(prng: Prng): void {
    const { disk } = this.#site;
    if (disk.off) this.trace.note(this.#reboot(prng));
    else if (disk.faults.powerCutAt !== undefined)
      this.scheduler.after(POWER_CHECK_MS, () => this.#awaitPowerLoss(prng));
  }

  #reboot(prng: Prng): string {
    this.#application.killAll();
    this.#site.cutPower(prng);
    return 'power loss';
  }
}
