/**
 * Fenced locks. Tokens increase, a transaction that has checked a lock never commits after the next acquisition, and a new
 * request does not overtake a waiter.
 */
import type { Prng } from '@tessera/base';
import { physicalMsOf } from '@tessera/codec';
import type { Lock } from '@tessera/kv';
import { decodeValue } from '@tessera/kv-format';
import type { AppProcess } from './app-process.ts';
import { expect, LAYOUT, type Part, type SplitKey } from './part.ts';

const NAMES = ['a', 'b'] as const;
type Name = (typeof NAMES)[number];

interface Waiter {
  readonly ticket: bigint;
  readonly expiresMs: number;
}

export class Locks implements Part {
  /** The highest token that any process has received. */
  readonly #tokens = { a: 0n, b: 0n };
  /** Until this time, the holder of that token certainly keeps the lock. */
  readonly #heldUntilMs = { a: 0, b: 0 };

  async act(app: AppProcess, prng: Prng): Promise<void> {
    const name = prng.pick(NAMES);
    const callers = prng.chance(0.2) ? [name, name] : [name];
    // A caller that returns right after its release competes with the waiters.
    const work = async (): Promise<void> => {
      for (let left = prng.pick([1, 3]); left > 0; left--) await this.#hold(app, name, prng);
    };
    await Promise.all(callers.map(() => app.attempt(work)));
  }

  async #hold(app: AppProcess, name: Name, prng: Prng): Promise<boolean> {
    const { db, nowMs } = app;
    app.causes.add('short lease');
    const options = { leaseMs: prng.pick([300, 1500, 6000]), autoRenew: prng.chance(0.7) };
    const floor = this.#tokens[name];
    const wait = (): Promise<Lock> =>
      db.lock(name, { ...options, waitMs: prng.pick([100, 3000]), signal: app.drawLimits(prng).signal });
    const acquire = prng.pick([
      () => db.tryLock(name, options),
      () => db.transaction((tx) => tx.tryLock(name, options)),
      wait,
    ]);
    await using lock = await acquire();
    if (lock === undefined) return false;
    expect(lock.token > floor, `lock ${name} has token ${lock.token} after ${floor}`);
    if (lock.token > this.#tokens[name]) {
      expect(app.nowMs >= this.#heldUntilMs[name], `lock ${name} was acquired during another lease`);
      this.#tokens[name] = lock.token;
      this.#heldUntilMs[name] = nowMs + options.leaseMs - app.slackMs(options.leaseMs);
    }
    try {
      if (acquire !== wait) await this.#checkWaiters(app, name, lock);
      await app.hesitate(prng);
      if (prng.chance(0.3)) await lock.renew();
      await this.#write(app, name, lock, prng);
    } finally {
      if (this.#tokens[name] === lock.token) this.#heldUntilMs[name] = 0;
    }
    return true;
  }

  /** A waiter that is in the list both at the token's timestamp and after the acquisition was overtaken. */
  async #checkWaiters({ db }: AppProcess, name: Name, { token }: Lock): Promise<void> {
    // The API does not show the waiters.
    const ticketsAt = async (ts?: bigint): Promise<bigint[]> => {
      const key = LAYOUT.waiters.key([name]);
      const snapshot = await db.client.snapshot(ts);
      const record = await snapshot.get(key);
      const waiters = record === undefined ? [] : decodeValue<Waiter[]>(key, record);
      return waiters.filter(({ expiresMs }) => expiresMs > physicalMsOf(snapshot.ts)).map(({ ticket }) => ticket);
    };
    const before = await ticketsAt(token);
    if (before.length === 0) return;
    const overtaken = (await ticketsAt()).find((ticket) => before.includes(ticket));
    expect(overtaken === undefined, `lock ${name} was acquired at ${token}, ahead of the waiter ${overtaken}`);
  }

  async #write(app: AppProcess, name: Name, lock: Lock, prng: Prng): Promise<void> {
    const tokenBeforeCommit = await app.db.transaction(async (tx) => {
      await lock.within(tx).check();
      // Each process has its own key, so only the fence can cause a conflict.
      await tx.set(['fenced', name, app.id], lock.token);
      await app.hesitate(prng);
      return this.#tokens[name];
    }, app.drawLimits(prng));
    expect(tokenBeforeCommit === lock.token, `a former owner of lock ${name} has committed a fenced write`);
  }

  async finish(app: AppProcess, prng: Prng): Promise<boolean> {
    return (await this.#hold(app, 'a', prng)) && (await this.#hold(app, 'b', prng));
  }

  splitKey(prng: Prng): SplitKey {
    return { key: prng.pick([LAYOUT.locks, LAYOUT.fences]).key([prng.pick(NAMES)]), isRaw: false };
  }
}
