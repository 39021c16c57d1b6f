/** The rules of entries and of their transactions that one process can check exactly, including the promised errors. */
import type { Prng } from '@tessera/base';
import { type Collection, KeyExistsError, ValidationError } from '@tessera/kv';
import type { AppProcess } from './app-process.ts';
import { expect, expectEqual, FOREVER_MS, LAYOUT, type Part, rejects, type SplitKey } from './part.ts';

type Numbers = Collection<number>;

const NOT_NEGATIVE = {
  '~standard': {
    version: 1,
    validate: (value: unknown) =>
      Number(value) < 0 ? { issues: [{ message: 'is negative' }] } : { value: Number(value) },
  },
} as const;

/** The ways in which a transaction can use the key `k`, and whether snapshot isolation detects a concurrent change. */
const ACCESSES: readonly (readonly [name: string, isProtected: boolean, run: (own: Numbers) => Promise<unknown>])[] = [
  ['get', false, (own) => own.get('k')],
  ['getMany', false, (own) => own.getMany(['j', 'k'])],
  ['list', false, (own) => own.list().toArray()],
  ['list in reverse', false, (own) => own.list({ reverse: true, limit: 1 }).toArray()],
  ['get for update', true, (own) => own.get('k', { forUpdate: true })],
  ['getMany for update', true, (own) => own.getMany(['j', 'k'], { forUpdate: true })],
  ['set', true, (own) => own.set('k', 2)],
  ['delete', true, (own) => own.delete('k')],
  ['increment', true, (own) => own.increment('k')],
];

/** Makes one call on an entry that may have expired. Nothing expires during a transaction, so a read predicts the result. */
async function checkResult(own: Numbers, prng: Prng): Promise<void> {
  const key = prng.int(0, 3);
  const options = { ttlMs: prng.chance(0.7) ? prng.pick([1, 1, FOREVER_MS]) : undefined };
  const before = await own.getEntry(key);
  const amount = prng.chance(0.15) ? -1e9 : prng.int(0, 10);
  const action = prng.pick(['set', 'insert', 'insert', 'increment', 'increment', 'delete', 'deletePrefix'] as const);
  let expected: number | undefined;
  if (action === 'delete') expectEqual(await own.delete(key), before !== undefined, 'the result of a deletion');
  else if (action === 'deletePrefix') {
    const { length } = await own.list().toArray();
    expectEqual(await own.deletePrefix([]), length, 'the number of deleted entries');
  } else {
    const written = own[action](key, amount, options);
    const mustFail = amount < 0 || (action === 'insert' && before !== undefined);
    const hasFailed = await rejects(written, amount < 0 ? ValidationError : KeyExistsError);
    expectEqual(hasFailed, mustFail, `whether ${action} of ${amount} over ${before?.value} fails`);
    const keepsEntry = hasFailed || (action === 'increment' && before !== undefined);
    expected = hasFailed ? before?.value : amount + (keepsEntry ? (before?.value ?? 0) : 0);
    const expires = keepsEntry ? before?.expiresAt !== undefined : options.ttlMs !== undefined;
    expectEqual(
      (await own.getEntry(key))?.expiresAt !== undefined,
      expires,
      `whether an entry expires after ${action}`,
    );
  }
  expectEqual(await own.get(key), expected, `the value after ${action}`);
}

export class EntryRules implements Part {
  #count = 0;

  async act(app: AppProcess, prng: Prng): Promise<void> {
    const entries = app.db.collection(['results', app.id], { schema: NOT_NEGATIVE });
    for (let left = prng.int(2, 6); left > 0; left--) {
      await app.db.transaction(async (tx) => {
        for (let calls = prng.int(1, 8); calls > 0; calls--) await checkResult(entries.within(tx), prng);
      });
      await this.#checkIsolation(app, prng);
      await app.sleep(60);
    }
  }

  /** Another write commits in the middle of a transaction, which then commits, runs again or throws. */
  async #checkIsolation({ db }: AppProcess, prng: Prng): Promise<void> {
    const id = this.#count++;
    const entries = db.collection<number>(['isolation', id]);
    const marker = ['isolation', id];
    const exists = prng.chance(0.6);
    if (exists) await entries.set('k', 1);
    const [name, isProtected, access] = prng.pick(ACCESSES);
    const isolation = prng.pick(['snapshot', 'serializable'] as const);
    const throws = prng.chance(0.1);
    let attempts = 0;
    const result = db.transaction(
      async (tx) => {
        const isFirst = attempts++ === 0;
        const accessesFirst = prng.chance(0.5);
        if (accessesFirst) await access(entries.within(tx));
        if (isFirst)
          await tx.outside<unknown>(() => (exists && prng.chance(0.5) ? entries.delete('k') : entries.set('k', 7)));
        if (!accessesFirst) await access(entries.within(tx));
        await tx.set(marker, true);
        if (throws) throw new RangeError('the callback fails');
      },
      isolation === 'snapshot' ? { isolation } : {},
    );
    expectEqual(
      await rejects(result, RangeError),
      throws,
      'whether a transaction rejects with the error of its callback',
    );
    expect(
      throws || attempts > 1 || !(isProtected || isolation === 'serializable'),
      `a ${isolation} transaction has committed although the key of its ${name} was changed`,
    );
    const [isMarked] = await Promise.all([db.delete(marker), entries.delete('k')]);
    expectEqual(isMarked, !throws, 'whether the write of a transaction is visible');
  }

  async finish(): Promise<boolean> {
    return true;
  }

  splitKey(prng: Prng): SplitKey {
    return { key: LAYOUT.data.key(['isolation', this.#count + prng.int(0, 3), 'k']), isRaw: false };
  }
}
