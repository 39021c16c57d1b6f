/** The list-append workload. Reads reveal the order of writes, which `elle.ts` checks against snapshot isolation. */
import type { Prng } from '@tessera/base';
import { sleep } from '@tessera/env';
import { CheckFailure } from '../checks/check-failure.ts';
import { findAnomaly, type ListTxn } from './elle.ts';
import { type MvccDump, versionsOf } from './mvcc-dump.ts';
import { drawStyle } from './styles.ts';
import type { TxnRecord, Version } from './txn-history.ts';
import { type LoadOptions, TxnLoad } from './txn-load.ts';
import { raiseZombie } from './zombie.ts';

const LISTS = ['la', 'lb', 'lc', 'ld', 'le', 'lf'];
/** The maximum age of a historical read. */
const PAST_MS_MAX = 4000;

export interface ListMix {
  /** The maximum number of operations in one transaction. */
  readonly steps: number;
  readonly appends: number;
}

export class Lists extends TxnLoad {
  override readonly keys = LISTS;
  protected override readonly concurrency = 3;
  readonly #mix: ListMix;
  readonly #appends = new Map<TxnRecord, { readonly key: string; readonly value: string }[]>();
  #values = 0;

  constructor(options: LoadOptions, mix: ListMix) {
    super(options);
    this.#mix = mix;
  }

  protected override async work(prng: Prng, client: number): Promise<void> {
    const action = prng.float();
    if (action < 0.15) {
      await this.#readPast(prng, client);
      return;
    }
    if (action < 0.2) {
      const flaw = await this.fleet.as(client, ({ protocol }) =>
        raiseZombie(protocol, prng.pick(LISTS), prng.chance(0.6)),
      );
      if (flaw !== undefined) this.flaw(flaw);
      return;
    }
    await this.transact(prng, client, drawStyle(prng, 0.3), async (txn, { env }) => {
      const appends: { key: string; value: string }[] = [];
      const shared = new Set<string>();
      this.#appends.set(txn.record, appends);
      for (let step = prng.int(1, this.#mix.steps + 1); step > 0; step--) {
        const key = prng.pick(LISTS);
        if (!prng.chance(this.#mix.appends) || shared.has(key)) {
          const own = txn.record.writes.get(key);
          const shares = txn.record.pessimistic && prng.chance(0.4);
          if (shares && own === undefined) shared.add(key);
          const seen = shares ? await txn.getForShare(key) : await txn.get(key);
          if (own !== undefined && seen !== own) this.flaw(`${txn.record.name} wrote "${own}" and reads "${seen}"`);
          continue;
        }
        const list = await txn.getForUpdate(key);
        const value = `${++this.#values}`;
        await txn.put(key, list === undefined ? value : `${list} ${value}`);
        appends.push({ key, value });
      }
      if (!prng.chance(0.15)) return;
      // Whichever peer leads by then must not let the transaction commit before this read's timestamp.
      await this.readAt(prng, client, LISTS);
      await sleep(env.clock, prng.int(1, 600));
    });
  }

  /** Reads at a recent or the current timestamp. */
  async #readPast(prng: Prng, client: number): Promise<void> {
    const agoMs = prng.int(0, PAST_MS_MAX);
    const past = this.history.acknowledgedTs - (BigInt(agoMs) << 18n);
    // A store may choose a commit timestamp one beyond the latest TSO timestamp. A reader that uses such a timestamp
    // must first fetch one from TSO, as ordinary readers do. Otherwise the next such commit could be two beyond it, and
    // a later transaction would not see that commit.
    if (agoMs === 0) await this.fleet.as(client, ({ protocol }) => protocol.timestamp());
    await this.readAt(prng, client, LISTS, past > 0n && prng.chance(0.7) ? past : undefined);
  }

  override inspect(dump: MvccDump): void {
    // A final reader that sees the stored state.
    const reads = [...versionsOf(dump)].map(([key, all]) => ({
      key,
      values: all.findLast(isPut)?.value?.split(' ') ?? [],
    }));
    const txns = this.history.records.map((record) => this.#listTxn(record));
    const anomaly = findAnomaly([...txns, { name: 'the end', fate: 'committed', reads, appends: [] }], true);
    if (anomaly !== undefined) throw new CheckFailure(anomaly.kind, anomaly.text);
    super.inspect(dump);
  }

  /**
   * A pessimistic transaction appends to the newest version but reads other keys at its start timestamp, so it does not
   * use a single snapshot.
   */
  #listTxn(record: TxnRecord): ListTxn {
    const { name, fate, pessimistic } = record;
    // An aborted transaction may have made its locking reads after it had lost its locks.
    const counts = record.reads.filter(({ ts }) => (pessimistic ? ts === undefined && fate === 'committed' : true));
    const reads = counts.map(({ key, value }) => ({ key, values: value === undefined ? [] : value.split(' ') }));
    return { name, fate, reads, appends: this.#appends.get(record) ?? [] };
  }
}

function isPut({ kind }: Version): boolean {
  return kind === 'put';
}
