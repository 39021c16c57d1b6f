/**
 * Random sequences of calls on a private lock, by its owner and by former owners. Any call can also run in the middle of a
 * transaction that has checked the lock. A failed call ends its sequence.
 */

import type { Prng } from '@tessera/base';
import { physicalMsOf } from '@tessera/codec';
import { LeaseLostError, type Lock } from '@tessera/kv';
import { expiryOf } from '@tessera/kv-format';
import type { AppProcess } from './app-process.ts';
import { expect, FOREVER_MS, LAYOUT, type Part, rejects, type SplitKey } from './part.ts';

class Sequence {
  readonly #app: AppProcess;
  readonly #prng: Prng;
  readonly #name: string;
  readonly #locks: Lock[] = [];
  /** The last owner, unless it has released the lock. A short lease may expire at any moment. */
  #owner: { readonly lock: Lock; readonly hasLongLease: boolean } | undefined;

  constructor(app: AppProcess, prng: Prng, name: string) {
    this.#app = app;
    this.#prng = prng;
    this.#name = name;
  }

  async run(): Promise<void> {
    await this.#acquire();
    for (let left = this.#prng.int(6, 16); left > 0; left--)
      await (this.#prng.chance(0.4) ? this.#writeFenced() : this.#step());
    if (this.#owner !== undefined) await this.#call(this.#owner.lock, 'release');
  }

  async #step(): Promise<void> {
    const prng = this.#prng;
    await this.#app.sleep(prng.pick([0, 150]));
    if (prng.chance(0.4)) await this.#acquire();
    else await this.#call(this.#drawLock(), prng.pick(['check', 'renew', 'renew', 'release'] as const));
  }

  #drawLock(): Lock {
    return this.#prng.pick(this.#locks.slice(this.#prng.pick([-1, -3])));
  }

  async #acquire(): Promise<void> {
    const hasLongLease = this.#prng.chance(0.5);
    const leaseMs = hasLongLease ? FOREVER_MS : 100;
    const lock = await this.#app.db.tryLock(this.#name, { leaseMs, autoRenew: false });
    if (lock === undefined) return expect(this.#owner !== undefined, `the free lock ${this.#name} was not acquired`);
    expect(this.#owner?.hasLongLease !== true, `lock ${this.#name} was acquired during another lease`);
    expect(lock.token > (this.#locks.at(-1)?.token ?? 0n), `the token of lock ${this.#name} has not increased`);
    this.#locks.push(lock);
    this.#owner = { lock, hasLongLease };
  }

  async #call(lock: Lock, action: 'check' | 'renew' | 'release'): Promise<void> {
    const { client } = this.#app.db;
    const sinceMs = physicalMsOf((await client.snapshot()).ts);
    const isHeld = action === 'release' ? await lock.release() : !(await rejects(lock[action](), LeaseLostError));
    this.#check(lock, action, isHeld);
    if (isHeld && action === 'release') this.#owner = undefined;
    if (!isHeld || action !== 'renew' || this.#owner?.hasLongLease !== true) return;
    // The API does not show when a lease expires.
    const record = await (await client.snapshot()).get(LAYOUT.locks.key([this.#name]));
    expect((expiryOf(record) ?? 0) >= sinceMs + FOREVER_MS, `the lease of lock ${this.#name} was not renewed`);
  }

  async #writeFenced(): Promise<void> {
    const lock = this.#drawLock();
    let attempts = 0;
    const written = this.#app.db.transaction(async (tx) => {
      const isFirst = attempts++ === 0;
      await lock.within(tx).check();
      if (isFirst) await tx.outside(() => this.#step());
      await tx.set(['fenced', this.#app.id], lock.token);
    });
    this.#check(lock, 'a fenced write', !(await rejects(written, LeaseLostError)));
  }

  #check(lock: Lock, action: string, isHeld: boolean): void {
    const owner = this.#owner?.lock === lock ? this.#owner : undefined;
    if (isHeld) expect(owner !== undefined, `${action} succeeded for a former owner of lock ${this.#name}`);
    else expect(owner?.hasLongLease !== true, `${action} failed for the owner of lock ${this.#name}`);
  }
}

export class LockLifecycles implements Part {
  #count = 0;

  act(app: AppProcess, prng: Prng): Promise<void> {
    return new Sequence(app, prng, `sequence ${this.#count++}`).run();
  }

  async finish(): Promise<boolean> {
    return true;
  }

  splitKey(prng: Prng): SplitKey {
    return { key: prng.pick([LAYOUT.locks, LAYOUT.fences]).key([`sequence ${this.#count}`]), isRaw: false };
  }
}
