// biome-ignore-all lint/style/noRestrictedGlobals: a Date is a value of the user here, not the clock
/** Numbered keys as entries, as table rows, and behind the adapters for Keyv and Level. */

import { isDeepStrictEqual } from 'node:util';
import { fromUtf8, must, utf8 } from '@tessera/base';
import { op } from '@tessera/client';
import type { Entry, KeyPart, KvTransaction, Schema } from '@tessera/kv';
import { KeyvTessera } from '@tessera/kv/keyv';
import { TesseraLevel } from '@tessera/kv/level';
import type { Driver, Pairs } from './ordered-calls.ts';
import { collect, expect, expectEqual, LAYOUT } from './part.ts';

/** One of each type, in key order. The last one is only a bound. */
const PARTS: readonly KeyPart[] = [
  Uint8Array.of(0, 255),
  '',
  'a\0é',
  -1.5,
  0,
  2 ** 53,
  -(2n ** 70n),
  7n,
  false,
  true,
  new Date(0),
  new Date(1),
];
const SHAPES: readonly ((text: string) => unknown)[] = [
  (text) => text,
  (text) => Uint8Array.from(utf8(text)),
  (text) => ({ text, list: [1, null, { a: true }] }),
  (text) => ({ text, at: new Date(5), big: -3n, bytes: Uint8Array.of(1), odd: [Number.NaN, -0, -Infinity, undefined] }),
  (text) => ({ text, map: new Map([[1n, new Set(['x'])]]), nested: { $: 1 } }),
];
const SCHEMAS: readonly Schema[] = [
  { '~standard': { version: 1, validate: (value) => ({ value }) } },
  { '~standard': { version: 1, validate: async (value) => ({ value }) } },
];

const partOf = (key: number): KeyPart => must(PARTS[key], 'a numbered key');
const shapeOf = (text: string): unknown => SHAPES[Number(text.slice(1)) % SHAPES.length]?.(text);

function textOf(value: unknown): string {
  const text = value instanceof Uint8Array ? fromUtf8(value) : ((value as { text?: string }).text ?? String(value));
  expectEqual(value, shapeOf(text), 'a decoded value');
  return text;
}

const ENTRIES: Driver = {
  name: 'entries',
  keyCount: PARTS.length - 1,
  writtenKeysMax: 1,
  kind: 'ordered',
  hasTtl: () => true,
  splitKey: (space, key) => ({ key: LAYOUT.data.key(['entries', space, partOf(key)]), isRaw: false }),
  async open(app, space, prng) {
    const entries = app.db.collection(['entries', space], { schema: SCHEMAS[prng.int(0, 4)] });
    app.causes.add('insert');
    const get = async (key: KeyPart): Promise<unknown> =>
      prng.chance(0.5) ? entries.get([key]) : (await entries.getEntry([key]))?.value;
    return {
      async read(keys) {
        const values =
          keys.length === 1
            ? [await get(partOf(keys[0] ?? 0))]
            : await entries.getMany(keys.map((key) => [partOf(key)]));
        return values.map((value) => (value === undefined ? undefined : textOf(value)));
      },
      async list({ from, to, reverse, limit }) {
        const options = { start: [partOf(from)], end: [partOf(to)], reverse, limit };
        const found: Entry<unknown>[] = [];
        if (prng.chance(0.5)) found.push(...(await collect(entries.list(options))));
        else {
          let cursor: string | undefined;
          do {
            const page = await entries.list({ ...options, limit: Math.min(2, limit - found.length), cursor }).page();
            found.push(...page.entries);
            cursor = page.cursor;
          } while (cursor !== undefined && found.length < limit);
        }
        return found.map(({ key, value }) => [
          PARTS.findIndex((part) => isDeepStrictEqual([part], key)),
          textOf(value),
        ]);
      },
      clear: () => entries.deletePrefix([]),
      async write([key = 0], value, ttlMs, isLast) {
        const inTransaction = (tx: KvTransaction): Promise<unknown> =>
          value === undefined
            ? entries.within(tx).delete([partOf(key)])
            : entries.within(tx).set([partOf(key)], shapeOf(value), { ttlMs });
        if (isLast && prng.chance(0.5)) await app.db.transaction(inTransaction);
        else if (value === undefined) await entries.delete([partOf(key)]);
        else await entries[prng.chance(0.2) ? 'insert' : 'set']([partOf(key)], shapeOf(value), { ttlMs });
      },
    };
  },
};

const KEYV: Driver = {
  name: 'keyv',
  keyCount: 8,
  writtenKeysMax: 8,
  kind: 'ordered',
  hasTtl: () => true,
  splitKey: (space, key) => ({ key: LAYOUT.data.key(['keyv', `${space}`, `${key}`]), isRaw: false }),
  async open(app, space) {
    const keyv = Object.assign(new KeyvTessera(app.db), { namespace: `${space}` });
    return {
      read: async (keys) =>
        keys.length === 1 ? [await keyv.get<string>(`${keys}`)] : keyv.getMany<string>(keys.map(String)),
      async list({ from, to, reverse, limit }) {
        const all: Pairs = (await collect(keyv.iterator<string>())).map(
          ([key, value]) => [Number(key), `${value}`] as const,
        );
        return (reverse ? all.toReversed() : all).filter(([key]) => key >= from && key < to).slice(0, limit);
      },
      clear: () => keyv.clear(),
      async write(keys, value, ttl) {
        if (keys.length === 1) await (value === undefined ? keyv.delete(`${keys}`) : keyv.set(`${keys}`, value, ttl));
        else if (value === undefined) await keyv.deleteMany(keys.map(String));
        else await keyv.setMany(keys.map((key) => ({ key: `${key}`, value, ttl })));
      },
    };
  },
};

const LEVEL: Driver = {
  name: 'level',
  keyCount: 8,
  writtenKeysMax: 8,
  kind: 'ordered',
  splitKey: (space, key) => ({ key: LAYOUT.data.key(['level', `${space}`, utf8(`${key}`)]), isRaw: false }),
  async open(app, space, prng) {
    const level = new TesseraLevel(app.db, { name: `${space}` });
    await level.open();
    const write = (keys: readonly number[], value: string | undefined): Promise<void> => {
      if (keys.length === 1) return value === undefined ? level.del(`${keys}`) : level.put(`${keys}`, value);
      return level.batch(
        keys.map(String).map((key) => (value === undefined ? { type: 'del', key } : { type: 'put', key, value })),
      );
    };
    return {
      write,
      clear: () => level.clear(),
      read: async (keys) => (keys.length === 1 ? [await level.get(`${keys}`)] : level.getMany(keys.map(String))),
      async list({ from, to, reverse, limit }) {
        const seeks = !reverse && prng.chance(0.5);
        const iterator = level.iterator({ gte: seeks ? '0' : `${from}`, lt: `${to}`, reverse, limit });
        if (seeks) iterator.seek(`${from}`);
        return (await iterator.all()).map(([key, value]) => [Number(key), value]);
      },
      replace: (keys, value) =>
        value === undefined ? level.clear({ gte: `${keys[0]}`, lte: `${keys.at(-1)}` }) : write(keys, value),
    };
  },
};

export const ENTRY_DRIVERS: readonly Driver[] = [ENTRIES, KEYV, LEVEL];

const ROWS = { name: 'ordered', columns: { id: 'int', text: 'text' }, primaryKey: 'id' } as const;
const ROWS_PER_SPACE = 20;

export const TABLE_DRIVER: Driver = {
  name: 'rows',
  keyCount: ROWS_PER_SPACE,
  writtenKeysMax: ROWS_PER_SPACE,
  deletedKeysMax: 1,
  kind: 'ordered',
  splitKey: () => ({ key: utf8('t'), isRaw: false }),
  async open(app, space, prng) {
    const table = await app.db.table(ROWS);
    if (prng.chance(0.1))
      expect(
        (await app.db.tables()).some(({ name }) => name === ROWS.name),
        'a table is not listed',
      );
    const first = space * ROWS_PER_SPACE;
    return {
      read: async (keys) => (await table.getMany(keys.map((key) => first + key))).map((row) => row?.text),
      async list({ from, to, reverse, limit }) {
        const query = table.filter({ id: op.gte(first + from) }).filter({ id: op.lt(first + to) });
        const rows = await query
          .orderBy('id', reverse ? 'desc' : 'asc')
          .limit(limit)
          .all(app.drawLimits(prng));
        return rows.map(({ id, text }) => [id - first, text]);
      },
      async write(keys, text, _, isLast) {
        if (text !== undefined && isLast && prng.chance(0.5)) {
          const rows = keys.map((key) => ({ id: first + key, text }));
          return await app.db.client.transaction((txn) => table.within(txn).upsert(rows), {
            pessimistic: prng.chance(0.3),
          });
        }
        if (text === undefined) return (await table.delete(first + (keys[0] ?? 0), app.drawLimits(prng))) && undefined;
        return await table.upsert(
          keys.map((key) => ({ id: first + key, text })),
          app.drawLimits(prng),
        );
      },
    };
  },
};
