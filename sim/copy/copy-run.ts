/**
 * One seed of `tessera copy --follow` between two clusters, with faults on both sides and in the command. A reader checks
 * the target throughout, and an intruder tries to write to it. The run ends with a cutover under load and under faults,
 * or with a promotion after the source was lost or put back from a cold copy. Before that, the source may go through a
 * recovery (`source-runbooks.ts`), after which the standby must stop if writes may be lost, and continue otherwise.
 */

import { copyStatus, promote } from '@tessera/backup/copy';
import { assert, concatBytes, describeError, fromUtf8, must, Prng, TesseraError, utf8 } from '@tessera/base';
import { type Client, DeadlineExceededError, RequestRejectedError, SnapshotTooOldError } from '@tessera/client';
import { requestPd } from '@tessera/client/channels';
import { inKeyspace } from '@tessera/client/extension';
import { composeTimestamp, encodeBytes, physicalMsOf } from '@tessera/codec';
import { sleep } from '@tessera/env';
import { PD } from '@tessera/proto/pdpb';
import { CheckFailure } from '../checks/check-failure.ts';
import { ProductPd } from '../clusters/product-nodes.ts';
import { CopyBank } from './copy-bank.ts';
import { LATE_KEYSPACE_ID, SOURCE_RUNBOOKS, type SourceRunbook } from './source-runbooks.ts';
import { type ClientMachine, TwoClusters } from './two-clusters.ts';

const RAW_KEYS = 20;
/** The seed selects the ending, so that consecutive seeds cover all of them. */
const ENDINGS = [
  'cutover',
  'promotion',
  'fork',
  'cutover',
  'fork with a slower clock',
  'promotion after a restart of PD',
  ...Object.keys(SOURCE_RUNBOOKS),
];
const RUNBOOKS: Readonly<Record<string, SourceRunbook>> = SOURCE_RUNBOOKS;

interface Bank {
  readonly bank: CopyBank;
  readonly source: Client;
  readonly target: Client;
}

export interface CopyRunResult {
  readonly summary: string;
  readonly trace: readonly string[];
  readonly failure?: unknown;
}

export async function runCopySeed(seed: number, seconds: number): Promise<CopyRunResult> {
  const ending = must(ENDINGS[seed % ENDINGS.length], 'a seed is a natural number');
  const hasLongWindow = ending === 'promotion after a restart of PD';
  const clusters = new TwoClusters(seed, { stores: RUNBOOKS[ending]?.stores, hasLongWindow });
  const { trace } = clusters;
  try {
    await clusters.start();
    const [source, target] = await clusters.wait(
      'connecting',
      Promise.all([clusters.connect(clusters.source), clusters.connect(clusters.target)]),
    );
    return { summary: await new CopyRun(clusters, source, target).run(seconds * 1000, ending), trace };
  } catch (failure) {
    return { summary: `FAILED ${describeError(failure)}`, trace, failure };
  }
}

/** Runs consecutive seeds for `npm run sim -- --copy`. Returns whether all of them passed. */
export async function checkCopies(
  {
    from,
    seeds,
    seconds,
    trace,
  }: { readonly from: number; readonly seeds: number; readonly seconds: number; readonly trace: boolean },
  print: (text: string) => void,
): Promise<boolean> {
  let passed = 0;
  for (let seed = from; seed < from + seeds; seed++) {
    const result = await runCopySeed(seed, seconds);
    if (trace) print(result.trace.join('\n'));
    print(`copy ${seed}: ${result.summary}`);
    if (result.failure === undefined) passed++;
    else print(`  replay: npm run sim -- --copy ${seed} --seconds ${seconds} --trace`);
    if (trace && result.failure instanceof Error) print(result.failure.stack ?? '');
  }
  print(`${passed} of ${seeds} runs passed`);
  return passed === seeds;
}

class CopyRun {
  readonly #clusters: TwoClusters;
  readonly #source: Client;
  readonly #target: Client;
  readonly #banks: Bank[] = [];
  #isRunning = true;
  #hasFaults = true;
  #workers = 0;
  /** Set once the target has been seen with a complete initial copy. */
  #isConsistent = false;
  #checks = 0;
  /** The newest timestamp that an application has received from the source while it accepted writes. */
  #sourceTs = 0n;
  #isEnding = false;
  /** A timestamp of the target from before the copy. */
  #emptyTargetTs = 0n;
  #hasForked = false;
  /** Set while PD may lose records. Only the comparison of the data could find the range deletions and imports among them. */
  #isHistoryRegular = false;
  readonly #followers: { readonly machine: ClientMachine; readonly ended: Promise<unknown> }[] = [];

  constructor(clusters: TwoClusters, source: Client, target: Client) {
    this.#clusters = clusters;
    this.#source = source;
    this.#target = target;
  }

  async run(faultsMs: number, ending: string): Promise<string> {
    const clusters = this.#clusters;
    const { prng, apiVersion } = clusters;
    await clusters.wait('opening the bank', this.#addBank(apiVersion === 2 ? 0 : undefined, ''));
    if (apiVersion === 2) await clusters.wait('opening the bank', this.#addBank(undefined, 'm'));
    this.#emptyTargetTs = await clusters.wait('a timestamp', this.#target.pd.getTimestamp());
    this.#startWorkers();
    await clusters.pass(1000);
    // Of several commands that start at once, one wins.
    for (let n = prng.pick([1, 1, 3]); n > 0; n--) this.#follow();
    await clusters.pass(faultsMs);
    const runbook = RUNBOOKS[ending];
    const isPromoted = runbook === undefined ? ending !== 'cutover' : runbook.cause !== undefined;
    if (runbook !== undefined) await this.#recover(runbook);
    if (ending === 'promotion after a restart of PD') await this.#restartPdUnseen();
    if (ending.startsWith('fork')) await this.#fork(ending === 'fork' ? 0 : prng.int(10_000, 30_000));
    await (isPromoted ? this.#promote() : this.#cutOver());
    await clusters.pass(2000);
    this.#isRunning = false;
    await clusters.pass(180_000, () => this.#workers === 0);
    await clusters.wait('the final check', this.#checkEnd(isPromoted));
    await clusters.wait(
      'every follower',
      Promise.all(this.#followers.map(({ machine, ended }) => machine.up && ended)),
    );
    const transfers = this.#banks.reduce((sum, { bank }) => sum + bank.transfers, 0);
    const counts = `${transfers} transfers, ${this.#checks} checks of the target, ${clusters.copiers.length} commands`;
    return `API V${apiVersion}, ${ending}, ${counts}, ${Math.round(clusters.scheduler.nowMs)} ms`;
  }

  /** Repeats `step` until the run ends. Faults make calls fail, so those errors are ignored. */
  #repeat(pauseMsMax: number, step: () => Promise<unknown>): void {
    const clusters = this.#clusters;
    const loop = async (): Promise<void> => {
      while (this.#isRunning) {
        await step().catch((error: unknown) => (error instanceof TesseraError ? undefined : clusters.fail(error)));
        await sleep(clusters.env.clock, clusters.prng.int(1, pauseMsMax));
      }
      this.#workers--;
    };
    this.#workers++;
    void loop();
  }

  async #addBank(keyspaceId: number | undefined, prefix: string): Promise<void> {
    const bank = new CopyBank(prefix, new Prng(this.#clusters.prng.u32()));
    const [source, target] = [inKeyspace(this.#source, keyspaceId), inKeyspace(this.#target, keyspaceId)];
    await bank.open(source);
    this.#banks.push({ bank, source, target });
    for (const teller of [1, 2]) {
      this.#repeat(300, async () => {
        const ts = await source.pd.getTimestamp();
        await bank.transfer(source, teller);
        if (ts > this.#sourceTs) this.#sourceTs = ts;
      });
    }
    this.#repeat(400, async () => this.#isHistoryRegular || (await bank.maintain(source)));
    this.#repeat(400, async () => {
      if (!this.#isConsistent) return;
      bank.check(await bank.read(target));
      this.#checks++;
    });
  }

  #startWorkers(): void {
    const clusters = this.#clusters;
    const { prng, apiVersion } = clusters;
    const [{ source, target }] = this.#banks as [Bank];
    this.#repeat(2500, async () => this.#hasFaults && clusters.injectFault());
    this.#repeat(500, async () => {
      const { phase } = (await copyStatus(this.#target)).incoming ?? {};
      this.#isConsistent ||= phase === 'following' || phase === 'done';
      if (phase !== 'loading' && phase !== 'following') return;
      await target.transaction((txn) => txn.put('~intruder', '1'));
      if ((await copyStatus(this.#target)).incoming?.phase !== 'done')
        throw new CheckFailure('fence', 'another client has written to the target');
    });
    // A new command replaces the running ones, which stand by.
    this.#repeat(3000, async () => {
      if (
        this.#hasFaults &&
        this.#followers.length > 0 &&
        !this.#isEnding &&
        (prng.chance(0.1) || !clusters.copiers.some(({ up }) => up))
      )
        this.#follow();
    });
    this.#repeat(4000, () => this.#source.gc({ keepMs: 1500, timeoutMs: 4000 }));
    this.#repeat(3000, () => {
      const { bank, ...sides } = prng.pick(this.#banks);
      const { pd, context } = prng.pick([sides.source, sides.target]);
      const splitKeys = [encodeBytes(concatBytes(context.prefix(false), utf8(prng.pick(bank.splitKeys))))];
      return pd.call(PD.SplitRegions, { splitKeys, retryLimit: 1 });
    });
    if (apiVersion === 1) return;
    this.#repeat(300, () => {
      const key = `raw/${prng.int(0, RAW_KEYS)}`;
      if (prng.chance(0.02) && !this.#isHistoryRegular) return source.raw.deleteRange('raw/1', 'raw/2');
      return prng.chance(0.2)
        ? source.raw.delete(key)
        : source.raw.put(key, `${prng.u32()}`, { ttlSeconds: prng.pick([0, 100_000]) });
    });
    this.#repeat(15_000, async () => {
      if (this.#banks.length > 2 || this.#followers.length === 0 || this.#isEnding) return;
      await requestPd(this.#source, 'POST', '/pd/api/v2/keyspaces/id', { id: LATE_KEYSPACE_ID, name: 'late' });
      await this.#source.pd.loadKeyspace('late');
      await this.#addBank(LATE_KEYSPACE_ID, '');
    });
  }

  /** A follower retries every failure that a fault causes, once it has connected. */
  #follow(): void {
    const clusters = this.#clusters;
    const running = clusters.runCopy('follow');
    const machine = must(clusters.copiers.at(-1), 'the command has started');
    const ended = running.catch((error: unknown) =>
      error instanceof DeadlineExceededError ||
      (this.#hasForked && /another timeline|went backward/.test(describeError(error)))
        ? machine.kill()
        : clusters.fail(error),
    );
    this.#followers.push({ machine, ended });
  }

  /** The first attempts run under faults, and may fail or be killed. */
  async #cutOver(): Promise<void> {
    const clusters = this.#clusters;
    this.#isEnding = true;
    const attempts: (() => boolean)[] = [];
    for (let attempt = clusters.prng.int(0, 3); attempt > 0; attempt--) {
      let isOver = false;
      void clusters
        .runCopy('cutover')
        .catch((error: unknown) =>
          error instanceof TesseraError ? clusters.note(`the cutover failed: ${error.message}`) : clusters.fail(error),
        )
        .then(() => (isOver = true));
      const machine = must(clusters.copiers.at(-1), 'the command has started');
      attempts.push(() => isOver || !machine.up);
      await clusters.pass(clusters.prng.int(500, 8000), () => isOver);
    }
    this.#hasFaults = false;
    if (!this.#isConsistent) this.#follow();
    await clusters.pass(10_000);
    // An earlier attempt that has not claimed the copy yet would take it from the last one.
    await clusters.pass(120_000, () => this.#isConsistent && attempts.every((hasEnded) => hasEnded()));
    const { pausedMs } = await clusters.wait('the cutover', clusters.runCopy('cutover'));
    clusters.note(`the cutover is complete, and writes were paused for ${pausedMs} ms`);
  }

  /** Ends the faults, and waits until one command follows the source. */
  async #calmDown(): Promise<void> {
    const clusters = this.#clusters;
    [this.#isEnding, this.#hasFaults] = [true, false];
    await clusters.pass(10_000);
    this.#follow();
    await clusters.pass(120_000, () => this.#isConsistent);
    await clusters.pass(10_000);
  }

  async #recover(runbook: SourceRunbook): Promise<void> {
    const clusters = this.#clusters;
    const status = () => clusters.wait('the status', copyStatus(this.#target));
    const hasApplied = async (): Promise<boolean> => {
      const ts = await clusters.wait('a timestamp', this.#source.pd.getTimestamp());
      for (let seconds = 0; seconds < 90; seconds++) {
        if (BigInt((await status()).incoming?.appliedTs ?? 0) > ts) return true;
        await clusters.pass(1000);
      }
      return false;
    };
    this.#isHistoryRegular = runbook.cause === undefined;
    await this.#calmDown();
    if (!(await hasApplied())) throw new CheckFailure('liveness', 'the standby does not follow before the recovery');
    this.#hasForked = runbook.cause !== undefined;
    await runbook.run(clusters, this.#source);
    clusters.note('the source has recovered');
    if (runbook.cause === undefined) {
      if (!(await hasApplied()))
        throw new CheckFailure('recovery', `the standby has stopped: ${(await status()).failure}`);
      this.#isHistoryRegular = false;
      return;
    }
    await clusters.pass(60_000, () => !clusters.copiers.some(({ up }) => up));
    const { failure, incoming } = await status();
    if (failure === undefined || !runbook.cause.test(incoming?.error ?? ''))
      throw new CheckFailure('recovery', `the standby of a source that may have lost writes reports: ${failure}`);
  }

  /** The source issues timestamps from the end of its window, and the standby never learns of them. */
  async #restartPdUnseen(): Promise<void> {
    const clusters = this.#clusters;
    await this.#calmDown();
    for (const machine of clusters.copiers.filter(({ up }) => up)) machine.kill();
    const [pd] = clusters.source.machines;
    assert(pd instanceof ProductPd, 'the first machine of a side is its PD');
    pd.kill();
    await clusters.wait('the start', pd.start());
    this.#sourceTs = await clusters.wait('a timestamp', this.#source.pd.getTimestamp());
  }

  /**
   * Puts the source back while a follower runs. If the target has a transaction that was undone, following the new
   * timeline would make its counters go back, which its reader checks. The old timeline runs `aheadMs` ahead.
   */
  async #fork(aheadMs: number): Promise<void> {
    const clusters = this.#clusters;
    await this.#calmDown();
    const position = async (): Promise<bigint> =>
      BigInt((await clusters.wait('the status', copyStatus(this.#target))).incoming?.pendingTs ?? 0);
    const putBack = clusters.copySource();
    const copiedTs = await clusters.wait('a timestamp', this.#source.pd.getTimestamp());
    const ahead = { tso: `${composeTimestamp(physicalMsOf(copiedTs) + aheadMs, 0)}`, 'force-use-larger': true };
    if (aheadMs > 0)
      await clusters.wait('the reset', requestPd(this.#source, 'POST', '/pd/api/v1/admin/reset-ts', ahead));
    await clusters.pass(clusters.prng.pick([100, 1500, 8000]));
    const hasUndone = (await position()) > copiedTs;
    this.#hasForked = true;
    await putBack();
    // A follower that has seen the timestamps go backward exits. The next one must notice the fork by itself.
    await clusters.pass(clusters.prng.int(5000, 35_000));
    if (aheadMs > 0) this.#follow();
    await clusters.pass(25_000);
    const { failure, incoming } = await clusters.wait('the status', copyStatus(this.#target));
    if (hasUndone && (failure === undefined || !/another timeline/.test(incoming?.error ?? '')))
      throw new CheckFailure('fork', `the standby of a source that was put back reports: ${failure}`);
  }

  async #promote(): Promise<void> {
    const clusters = this.#clusters;
    await clusters.pass(120_000, () => this.#isConsistent);
    [this.#isEnding, this.#hasFaults] = [true, false];
    clusters.loseSource();
    await clusters.pass(10_000);
    await clusters.wait(
      'the promotion',
      promote(await clusters.wait('connecting', clusters.connect(clusters.target, clusters.env, 20_000))),
    );
  }

  async #checkEnd(isPromoted: boolean): Promise<void> {
    if ((await this.#target.pd.getTimestamp()) <= this.#sourceTs)
      throw new CheckFailure('timestamps', 'the target issues timestamps that the source has issued');
    for (const { bank, source, target } of this.#banks) {
      const all = await bank.read(target);
      const past = await bank.read(target, this.#emptyTargetTs).catch((thrown: unknown) => thrown);
      if (!(past instanceof SnapshotTooOldError))
        throw new CheckFailure('history', `a read of the target before the copy gave ${past}`);
      bank.check(all);
      if (!isPromoted) {
        bank.checkNothingLost(all);
        expectEqual('transactional keys', [...all], [...(await bank.read(source))]);
        const error = await bank.transfer(source, 1).catch((thrown: unknown) => thrown);
        if (!(error instanceof RequestRejectedError))
          throw new CheckFailure('fence', `a write to the old source gave ${error}`);
      }
      if (all.size > 0) await bank.transfer(target, 1);
    }
    if (isPromoted || this.#clusters.apiVersion === 1) return;
    const [{ source, target }] = this.#banks as [Bank];
    expectEqual('raw keys', await readRaw(target), await readRaw(source));
  }
}

async function readRaw({ raw }: Client): Promise<unknown[]> {
  const all: unknown[] = [];
  for await (const { key, value } of raw.scan())
    all.push([fromUtf8(key), fromUtf8(value), (await raw.getTtl(key)) === 0]);
  return all;
}

function expectEqual(what: string, found: readonly unknown[], wanted: readonly unknown[]): void {
  for (let at = 0; at < Math.max(found.length, wanted.length); at++) {
    const [one, other] = [JSON.stringify(found[at]), JSON.stringify(wanted[at])];
    if (one !== other)
      throw new CheckFailure('contents', `the ${what} differ: the target has ${one}, and the source ${other}`);
  }
}
