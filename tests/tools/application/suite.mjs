// The tests for Vitest and Jest. `timers` is `vi` or `jest`.
import { open } from 'tessera-kv/kv';
import { db as shared, visit } from './db.mjs';

export function defineTests({ test, expect }, timers) {
  test('test files share a directory', async () => {
    timers.useFakeTimers();
    expect(await visit()).toMatch(/visit \d/);
    timers.useRealTimers();
  });

  test('values survive a takeover, and expire under fake timers', async () => {
    // The fake hour would also pass in the shared database, which then warns that its clock was set back.
    await shared.close();
    timers.useFakeTimers();
    const directory = `${process.env.DATA}-${crypto.randomUUID()}`;
    const [owner, db] = [await open(directory), await open(directory)];
    const value = { at: new Date(5), tags: new Set(['a']), list: [1n], bytes: Uint8Array.of(1) };
    await db.set('value', value);
    await owner.close();
    expect(await db.get('value')).toEqual(value);
    // Under Jest, `structuredClone` returns the objects of another realm.
    const table = await db.table({ name: 'files', columns: { id: 'bytes', at: 'datetime' }, primaryKey: 'id' });
    await table.insert(structuredClone({ id: value.bytes, at: value.at }));
    expect(await table.filter(structuredClone({ at: value.at })).count()).toBe(1);
    await db.set('session', 1, { ttlMs: 3_600_000 });
    expect(await db.get('session')).toBe(1);
    timers.advanceTimersByTime(3_700_000);
    expect(await db.get('session')).toBeUndefined();
    await db.close();
    timers.useRealTimers();
    // The runner must be able to exit while a database is open.
    await open(`${directory}-open`);
  });
}
