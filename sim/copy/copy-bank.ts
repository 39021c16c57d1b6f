/**
 * The workload of a copy, and the invariants that every snapshot of the source satisfies. A reader of the target checks
 * the same invariants:
 *
 *   - The accounts have a constant total.
 *   - Each teller's counter equals the number of its receipts, and never decreases.
 *   - `scratch/value` equals `scratch-count`, except while a range deletion of `scratch/` is announced.
 *   - The keys of an import are present once a transaction has announced it.
 */

import { fromUtf8, must, type Prng } from '@tessera/base';
import type { Client } from '@tessera/client';
import { importAt } from '../../tests/support/irregular-history.ts';
import { CheckFailure } from '../checks/check-failure.ts';

const ACCOUNTS = 12;
const BALANCE = 100;
const IMPORT_KEYS = 30;
/** Keys that only the snapshot carries. Half of them have values that are too long for a write record. */
const STATIC_KEYS = 200;

export class CopyBank {
  readonly #prefix: string;
  readonly #prng: Prng;
  /** The receipts of acknowledged transfers. */
  readonly #acknowledged: string[] = [];
  /** The newest counters that a reader of the target has seen. */
  readonly #seen = new Map<string, number>();
  #imports = 0;
  #openedTs = 0n;
  /** A deletion with an unknown outcome may take effect at any later time. */
  #isScratchUncertain = false;

  /** In a cluster of API V2, the keys of API V1 clients must begin with "m". */
  constructor(prefix: string, prng: Prng) {
    this.#prefix = prefix;
    this.#prng = prng;
  }

  get transfers(): number {
    return this.#acknowledged.length;
  }

  get splitKeys(): string[] {
    return ['account/3', 'account/7', 'count/', 'import/1/', 'receipt/', 'scratch/', 'static/1'].map((name) =>
      this.#key(name),
    );
  }

  #key(name: string): string {
    return this.#prefix + name;
  }

  async open(client: Client): Promise<void> {
    this.#openedTs = await client.pd.getTimestamp();
    await client.transaction(async (txn) => {
      for (let i = 0; i < ACCOUNTS; i++) await txn.put(this.#key(`account/${i}`), `${BALANCE}`);
      for (let i = 0; i < STATIC_KEYS; i++) await txn.put(this.#key(`static/${i}`), 's'.repeat(i % 2 === 0 ? 10 : 300));
    });
  }

  async transfer(client: Client, teller: number): Promise<void> {
    const prng = this.#prng;
    const [from, to] = [prng.int(0, ACCOUNTS / 2), prng.int(ACCOUNTS / 2, ACCOUNTS)];
    const [amount, padding] = [prng.int(-9, 10), 'r'.repeat(prng.pick([1, 1, 400]))];
    const style = { pessimistic: prng.chance(0.3), asyncCommit: prng.chance(0.5), onePc: prng.chance(0.5) };
    const receipt = await client.transaction(async (txn) => {
      const add = async (name: string, by: number): Promise<number> => {
        const key = this.#key(name);
        const sum = numberOf(await (style.pessimistic ? txn.getForUpdate(key) : txn.get(key))) + by;
        await txn.put(key, `${sum}`);
        return sum;
      };
      await add(`account/${from}`, -amount);
      await add(`account/${to}`, amount);
      const name = `receipt/${teller}/${await add(`count/${teller}`, 1)}`;
      await txn.put(this.#key(name), padding);
      return name;
    }, style);
    this.#acknowledged.push(receipt);
  }

  /** Writes into the scratch range, deletes it, or imports keys. Calls must not overlap. */
  async maintain(client: Client): Promise<void> {
    const prng = this.#prng;
    const [value, count, deleting] = [
      this.#key('scratch/value'),
      this.#key('scratch-count'),
      this.#key('scratch-deleting'),
    ];
    if (prng.chance(0.05)) {
      const id = ++this.#imports;
      const pairs = Array.from({ length: IMPORT_KEYS }, (_, i) => [this.#key(`import/${id}/${i}`), 'i'] as const);
      // An import of TiDB has the timestamp at which its job began, and the copy has long passed that.
      const commitTs = prng.chance(0.5) ? this.#openedTs : (await client.pd.getTimestamps(2)) + 1n;
      await importAt(client, commitTs, pairs, { waitLimitMs: 3000 });
      await client.transaction((txn) => txn.put(this.#key(`imported/${id}`), '1'));
    } else if (this.#isScratchUncertain) return;
    else if (prng.chance(0.07)) {
      this.#isScratchUncertain = true;
      await client.transaction((txn) => txn.put(deleting, '1'));
      await client.deleteRange(this.#key('scratch/'), this.#key('scratch0'));
      await client.transaction(async (txn) => {
        await txn.delete(deleting);
        await txn.delete(count);
      });
      this.#isScratchUncertain = false;
    } else {
      await client.transaction(async (txn) => {
        const next = numberOf(await txn.get(count)) + 1;
        for (const key of [value, count, `${value}/${next}`]) await txn.put(key, `${next}`);
      });
    }
  }

  /** Returns all keys of the bank without their prefix. The default timestamp is the current one. */
  async read(client: Client, ts?: bigint): Promise<Map<string, string>> {
    const all = new Map<string, string>();
    for await (const { key, value } of (await client.snapshot(ts)).scan({ start: this.#key('a'), end: this.#key('z') }))
      all.set(fromUtf8(key).slice(this.#prefix.length), fromUtf8(value));
    return all;
  }

  /** Checks a snapshot of the target. Snapshots must be checked in the order in which they were taken. */
  check(all: ReadonlyMap<string, string>): void {
    const under = (prefix: string): [string, string][] => [...all].filter(([name]) => name.startsWith(prefix));
    const expect = (kind: string, found: unknown, wanted: unknown): void => {
      if (found !== wanted)
        throw new CheckFailure(kind, `the target has ${found} instead of ${wanted} in "${this.#prefix}"`);
    };
    if (all.size === 0 && this.#seen.size === 0) return;
    expect(
      'total',
      under('account/').reduce((sum, [, balance]) => sum + Number(balance), 0),
      ACCOUNTS * BALANCE,
    );
    expect('snapshot', under('static/').length, STATIC_KEYS);
    for (const name of new Set([...this.#seen.keys(), ...under('count/').map(([counter]) => counter)])) {
      const count = Number(all.get(name) ?? 0);
      expect('receipts', under(`${name.replace('count', 'receipt')}/`).length, count);
      expect('order', count, Math.max(count, this.#seen.get(name) ?? 0));
      this.#seen.set(name, count);
    }
    if (!all.has('scratch-deleting')) {
      expect('range deletion', all.get('scratch/value'), all.get('scratch-count'));
      expect('range deletion', under('scratch/value/').length, Number(all.get('scratch-count') ?? 0));
    }
    for (const [name] of under('imported/'))
      expect('import', under(`import/${must(name.split('/')[1], 'an ID')}/`).length, IMPORT_KEYS);
  }

  checkNothingLost(all: ReadonlyMap<string, string>): void {
    const lost = this.#acknowledged.find((receipt) => !all.has(receipt));
    if (lost !== undefined)
      throw new CheckFailure('lost write', `the target lacks the acknowledged ${this.#key(lost)}`);
  }
}

function numberOf(value: Uint8Array | undefined): number {
  return value === undefined ? 0 : Number(fromUtf8(value));
}
