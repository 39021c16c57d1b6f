/**
 * Lets an embedded database with open watches become idle. It stays awake until all of its changes have reached them.
 *
 * Their positions then do not advance, so a token that the application reads hours later is hours old. The process may exit
 * right after reading it. A GC barrier at the positions is therefore set before the database becomes idle, and PD keeps it
 * until ten minutes after the database has woken up or has been opened again.
 */

import { ignoreFault } from '@tessera/base';
import { CLIENT_HOLD_TTL_SECONDS, earlierTs, IDLE_WATCH_HOLD_PREFIX, TS_MAX } from '@tessera/codec';
import { sleep } from '@tessera/env';
import { GcHold } from '@tessera/pd-client';
import type { TxnContext } from '../txn/txn-context.ts';
import type { Watcher } from './watcher.ts';

/** The resolved timestamp advances within this time by default, unless a lock holds it back. */
const ROUND_MS = 1300;

const INSTANCES = new WeakMap<TxnContext, IdleWatches>();

export class IdleWatches {
  readonly #txn: TxnContext;
  readonly #watchers = new Set<Watcher>();
  #deadline: Disposable | undefined;

  private constructor(txn: TxnContext) {
    this.#txn = txn;
  }

  /** Returns undefined unless the client belongs to an embedded database. */
  static of(txn: TxnContext): IdleWatches | undefined {
    if (txn.env.clock.idle !== undefined && !INSTANCES.has(txn)) INSTANCES.set(txn, new IdleWatches(txn));
    return INSTANCES.get(txn);
  }

  add(watcher: Watcher): void {
    this.#watchers.add(watcher);
    this.#deadline?.[Symbol.dispose]();
    // A new deadline also keeps the database awake while the watch starts.
    this.#deadline = this.#txn.env.clock.idle?.addDeadline(() => this.#prepareForIdle());
  }

  delete(watcher: Watcher): void {
    if (this.#watchers.delete(watcher) && this.#watchers.size === 0) this.#deadline?.[Symbol.dispose]();
  }

  /** Sets the barrier if the watches have all changes, and returns their deadline. */
  async #prepareForIdle(): Promise<number> {
    const txn = this.#txn;
    const ts = await txn.timestamp(txn.operation('watch', {}));
    await sleep(txn.env.clock, ROUND_MS, txn.core.closed);
    let barrierTs = TS_MAX;
    for (const { reportedTs } of this.#watchers) barrierTs = earlierTs(barrierTs, reportedTs);
    if (barrierTs < ts || barrierTs === TS_MAX) return 0;
    const barrierId = `${IDLE_WATCH_HOLD_PREFIX}${barrierTs}`;
    // Without a retention, the application may have advanced the safe point beyond the positions itself.
    await new GcHold(txn.pd, barrierId).setBarrier(undefined, barrierTs, CLIENT_HOLD_TTL_SECONDS).catch(ignoreFault);
    return Infinity;
  }
}
