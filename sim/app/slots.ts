/**
 * Transactions move tokens: they delete a token's slot, and create a new one with the next version. Two moves of a token
 * conflict only in that deletion. Every snapshot has each token once, and a watch reports every version in order.
 */
import { type Prng, utf8 } from '@tessera/base';
import { type Database, type KvTransaction, SnapshotTooOldError, WatchTooFarBehindError } from '@tessera/kv';
import type { AppProcess } from './app-process.ts';
import { keysOf } from './ordered-calls.ts';
import { expect, expectEqual, LAYOUT, type Part, type SplitKey } from './part.ts';

interface Slot {
  readonly id: number;
  readonly token: number;
  readonly version: number;
}

interface SlotWatch extends AsyncIterable<{ readonly kind: string; readonly value?: unknown; readonly row?: unknown }> {
  readonly token: string | undefined;
  close(): Promise<void>;
}

interface SlotStore {
  list(tx: KvTransaction): Promise<Slot[]>;
  insert(tx: KvTransaction, slot: Slot): Promise<void>;
  delete(tx: KvTransaction, id: number): Promise<boolean>;
  watch(options: { readonly from?: string }): SlotWatch;
  check?(): Promise<{ readonly problems: readonly unknown[] }>;
}

interface SlotKind {
  readonly name: string;
  open(db: Database): Promise<SlotStore>;
  splitKey(id: number): Uint8Array;
}

export const ENTRY_SLOTS: SlotKind = {
  name: 'entry',
  splitKey: (id) => LAYOUT.data.key(['slots', id]),
  async open(db) {
    const slots = db.collection<Slot>('slots');
    return {
      list: async (tx) => (await slots.within(tx).list().toArray()).map(({ value }) => value),
      insert: (tx, slot) => slots.within(tx).insert(slot.id, slot),
      delete: (tx, id) => slots.within(tx).delete(id),
      watch: (options) => slots.watch(options),
    };
  },
};

export const TABLE_SLOTS: SlotKind = {
  name: 'row',
  splitKey: () => utf8('u'),
  async open(db) {
    const columns = { id: 'int', token: 'int', version: 'int' } as const;
    const slots = await db.table({
      name: 'slots',
      columns,
      primaryKey: 'id',
      uniqueIndexes: { byToken: ['token', 'version'] },
    });
    return {
      list: (tx) => slots.within(tx).orderBy('token').all(),
      insert: (tx, slot) => slots.within(tx).insert(slot),
      delete: (tx, id) => slots.within(tx).delete(id),
      watch: (options) => slots.watch(options),
      check: () => slots.check(),
    };
  },
};

const TOKENS = keysOf(0, 3);

export class Slots implements Part {
  readonly #kind: SlotKind;
  /** The highest acknowledged version of each token. */
  readonly #acknowledged = TOKENS.map(() => -1);
  /** The last version of each token that the watch has reported. */
  readonly #watched = new Map<number, number>();
  #watchToken: string | undefined;
  #watcher: AppProcess | undefined;

  constructor(kind: SlotKind) {
    this.#kind = kind;
  }

  async act(app: AppProcess, prng: Prng): Promise<void> {
    const store = await this.#kind.open(app.db);
    if (this.#watcher?.process.alive !== true && prng.chance(0.2)) await this.#watch(app, store, prng.int(100, 2500));
    else await Promise.all(keysOf(0, prng.pick([1, 1, 4])).map(() => app.attempt(() => this.#move(app, store, prng))));
  }

  async #move(app: AppProcess, store: SlotStore, prng: Prng): Promise<void> {
    const floors = [...this.#acknowledged];
    const move = async (tx: KvTransaction): Promise<Slot> => {
      const old = prng.pick(await this.#list(tx, store, floors));
      const slot = { id: prng.u32(), token: old.token, version: old.version + 1 };
      const [wasThere] = await Promise.all([store.delete(tx, old.id), store.insert(tx, slot)]);
      expect(wasThere, `the listed slot of ${this.#kind.name} token ${old.token} is missing`);
      await app.hesitate(prng);
      return slot;
    };
    const level = prng.chance(0.5) && ({ isolation: 'snapshot' } as const);
    const { token, version } = await app.db.transaction(move, { ...level, ...app.drawLimits(prng) });
    this.#acknowledged[token] = Math.max(this.#acknowledged[token] ?? 0, version);
  }

  async #list(tx: KvTransaction, store: SlotStore, floors: readonly number[]): Promise<Slot[]> {
    const { name } = this.#kind;
    if ((await tx.get(['has slots', name])) === undefined) {
      await tx.insert(['has slots', name], true);
      await Promise.all(TOKENS.map((token) => store.insert(tx, { id: token, token, version: 0 })));
    }
    const slots = await store.list(tx);
    expectEqual(slots.map(({ token }) => token).sort(), TOKENS, `the ${name} tokens of a snapshot`);
    for (const { token, version } of slots)
      expect(version >= (floors[token] ?? 0), `${name} token ${token} is back at version ${version}`);
    return slots;
  }

  /** Continues where the last watch has stopped, in whichever process. */
  async #watch(app: AppProcess, store: SlotStore, forMs: number): Promise<void> {
    const watch = store.watch(this.#watchToken === undefined ? {} : { from: this.#watchToken });
    this.#watcher = app;
    app.process.after(forMs, 'timer', () => void watch.close());
    try {
      for await (const { kind, value, row } of watch) {
        if (kind === 'gap') this.#watched.clear();
        else if (kind !== 'delete') {
          const { token, version } = (value ?? row) as Slot;
          expectEqual(
            version,
            (this.#watched.get(token) ?? version - 1) + 1,
            `the next watched version of ${this.#kind.name} token ${token}`,
          );
          this.#watched.set(token, version);
        }
        this.#watchToken = watch.token;
      }
    } catch (error) {
      if (!(error instanceof SnapshotTooOldError || error instanceof WatchTooFarBehindError)) throw error;
      if (error instanceof SnapshotTooOldError) app.report(error);
      this.#watchToken = undefined;
      this.#watched.clear();
    } finally {
      if (this.#watcher === app) this.#watcher = undefined;
    }
  }

  async finish(app: AppProcess): Promise<boolean> {
    const store = await this.#kind.open(app.db);
    const slots = await app.db.transaction((tx) => this.#list(tx, store, this.#acknowledged));
    expectEqual((await store.check?.())?.problems ?? [], [], 'the problems of the table of slots');
    await this.#watch(app, store, 1500);
    return slots.every(({ token, version }) => (this.#watched.get(token) ?? version) >= version);
  }

  splitKey(prng: Prng): SplitKey {
    return { key: this.#kind.splitKey(prng.u32()), isRaw: false };
  }
}
