/**
 * Counters that clients lock, read and increment. The final value is the number of acknowledged increments, plus
 * possibly those with an unknown outcome. If only leaders move (`calm`), a client never loses a lock, and its commit
 * succeeds.
 */
import type { Prng } from '@tessera/base';
import { sleep } from '@tessera/env';
import { TxnAborted } from './region-calls.ts';
import { drawStyle, type Style } from './styles.ts';
import type { TxnRecord } from './txn-history.ts';
import { AUDITOR, type NotedTxn, TxnLoad } from './txn-load.ts';

const COUNTERS = ['za', 'zb', 'zc', 'zd'];

export class Counters extends TxnLoad {
  override readonly keys = COUNTERS;
  /** The client that holds each key, as far as it knows. */
  readonly #holders = new Map<string, TxnRecord>();

  protected override async work(prng: Prng, client: number): Promise<void> {
    const keys = prng.chance(0.6) ? [prng.pick(COUNTERS)] : COUNTERS.filter(() => prng.chance(0.5));
    const style = drawStyle(prng, this.calm ? 1 : 0.85);
    const thinkMs = prng.chance(0.4) ? prng.int(1, 400) : 0;
    await this.#raise(prng, client, style, keys, thinkMs);
  }

  async #raise(prng: Prng, client: number, style: Style, keys: readonly string[], thinkMs: number): Promise<void> {
    let record: TxnRecord | undefined;
    try {
      await this.transact(prng, client, style, async (txn, { env }) => {
        record = txn.record;
        for (const key of keys) {
          const count = Number((await this.#lock(txn, key)) ?? 0);
          await txn.put(key, `${count + 1}`);
        }
        if (thinkMs > 0) await sleep(env.clock, thinkMs);
        for (const key of keys) this.#release(key, txn.record);
      });
    } catch (error) {
      if (
        error instanceof TxnAborted &&
        this.calm &&
        record?.pessimistic === true &&
        record.writes.size === keys.length
      ) {
        this.flaw(`transaction ${record.name} held ${keys.join(' ')} and could not commit: ${error.message}`);
      }
      throw error;
    } finally {
      if (record !== undefined) for (const key of keys) this.#release(key, record);
    }
  }

  async #lock(txn: NotedTxn, key: string): Promise<string | undefined> {
    const value = await txn.getForUpdate(key);
    if (!txn.record.pessimistic || !this.calm) return value;
    const holder = this.#holders.get(key);
    if (holder !== undefined && holder !== txn.record) {
      this.flaw(`transaction ${txn.record.name} locked ${key}, which ${holder.name} holds`);
    }
    this.#holders.set(key, txn.record);
    return value;
  }

  #release(key: string, record: TxnRecord): void {
    if (this.#holders.get(key) === record) this.#holders.delete(key);
  }

  override lastCalls(prng: Prng): (() => Promise<boolean>)[] {
    const raise = { driver: 'client', pessimistic: true, mode: 'two-phase' } as const;
    const last = this.lastWork((client) => this.#raise(prng, client, raise, COUNTERS, 0));
    return [...super.lastCalls(prng), ...last, ...this.lastWork(() => this.#check(prng)).slice(0, 1)];
  }

  /** The history knows of a commit before its call returns, and also if the client dies in between. */
  #raises(key: string, fate: TxnRecord['fate']): number {
    return this.history.records.filter((record) => record.fate === fate && record.writes.has(key)).length;
  }

  async #check(prng: Prng): Promise<void> {
    const before = new Map(COUNTERS.map((key) => [key, this.#raises(key, 'committed')]));
    const { values } = await this.readAt(prng, AUDITOR, COUNTERS);
    for (const [key, text] of values) {
      const count = Number(text ?? 0);
      const acknowledged = before.get(key) ?? 0;
      const [committed, open] = [this.#raises(key, 'committed'), this.#raises(key, 'unknown')];
      if (count < acknowledged) this.flaw(`${key} is ${count} after ${acknowledged} acknowledged raises`);
      if (count > committed + open) this.flaw(`${key} is ${count}, of ${committed} and ${open} raises`);
    }
  }
}
