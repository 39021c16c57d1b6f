/** Calls the public methods with plausible wrong input. */

import assert from 'node:assert/strict';
import { inspect } from 'node:util';
import { ClientError, type Database, InvalidArgumentError } from './index.ts';
import { open } from './open.ts';
import { startScenarios } from './testing/scenarios.ts';

const { cluster, scenario } = await startScenarios();

const DEFINITION = {
  name: 't',
  columns: { id: 'int', n: 'int?', doc: 'json?' },
  primaryKey: 'id',
  indexes: {},
} as const;
const WRONG = [
  undefined,
  null,
  7,
  'text',
  true,
  5n,
  {},
  [],
  [null],
  new Map([[1, 2]]),
  new Date(0),
  Promise.resolve(),
  () => {},
];
const LIMITS = { timeoutMs: 5000, signal: undefined };

/** Calls a method, and starts the query or iteration that it returns. */
async function call(target: object, method: string, ...args: unknown[]): Promise<void> {
  const result = await Reflect.get(target, method).apply(target, args);
  if (method === 'watch') await (result.ready ?? result.startTs).finally(() => result.close());
  else if (result?.[Symbol.asyncIterator]) for await (const _ of result) break;
  else await result?.[Symbol.asyncDispose]?.();
}

/** Yields the arguments with one of them, or one property of one, replaced by a wrong value. */
function* mistakes(args: readonly unknown[]): Generator<unknown[]> {
  for (const [i, valid] of args.entries()) {
    for (const wrong of WRONG) {
      yield args.with(i, wrong);
      if (valid?.constructor === Object)
        for (const name of Object.keys(valid)) yield args.with(i, { ...valid, [name]: wrong });
    }
  }
}

/** An object, and valid arguments for each of its methods. */
type Methods = [target: object, calls: Record<string, unknown[]>];

async function strictMethods(db: Database): Promise<Methods[]> {
  const table = await db.table(DEFINITION);
  return [
    [
      db,
      {
        get: ['k', { forUpdate: false }],
        getEntry: ['k', {}],
        getMany: [['k'], {}],
        set: ['k', 1, { ttlMs: 5 }],
        insert: ['i', 1, {}],
        delete: ['k'],
        increment: ['n', 1, {}],
        list: [{ prefix: [], start: 'a', limit: 1, cursor: null }],
        transaction: [() => {}, { isolation: 'snapshot', ...LIMITS }],
        collection: ['c', { schema: undefined }],
        watch: [{ key: 'k', from: undefined }],
        lock: ['l', { waitMs: 0 }],
        tryLock: ['l', {}],
        queue: ['q', {}],
        queues: [],
        table: [DEFINITION, LIMITS],
        tables: [{}],
      },
    ],
    [db.list(), { page: [], toArray: [] }],
    [
      db.queue('q'),
      {
        enqueue: [1, { dedupeKey: 'k' }],
        repeat: ['r', 1, { everyMs: 1e9 }],
        repeats: [],
        cancelRepeat: ['r'],
        consume: [() => {}, { timeoutMs: 1 }],
        take: [],
        counts: [],
        list: [{ state: 'dead', cursor: null }],
        get: ['id'],
        cancel: ['id'],
        dead: [{}],
        revive: ['id'],
        discard: ['id'],
      },
    ],
    [
      table,
      {
        get: [1, LIMITS],
        getMany: [[1], {}],
        insert: [{ id: 1 }, {}],
        upsert: [{ id: 1, doc: 1 }, { returning: true }],
        patch: [1, { n: 1 }, {}],
        delete: [2, {}],
        deleteExpired: [{}],
        watch: [{ from: undefined }],
        describe: [{}],
        check: [{ signal: undefined }],
        renameColumn: ['a', 'b'],
        renameIndex: ['a', 'b'],
        makeNullable: ['n'],
        dropColumn: ['a'],
        dropIndex: ['a'],
        dropTtl: [],
        filter: [{ n: 1 }],
        orderBy: ['n', 'asc'],
        limit: [1],
        include: ['other', table, { n: 'id' }],
        includeMany: ['others', table, { n: 'id' }],
        pages: [{}],
        all: [{}],
        first: [{}],
        page: [{ limit: 1, cursor: null }],
        explain: [{}],
        count: [{}],
        sum: ['n', {}],
        avg: ['n', {}],
        min: ['n', {}],
        max: ['n', {}],
        aggregate: [{ rows: 'count' }, {}],
      },
    ],
    [table.filter({ id: 2 }), { patch: [{ n: 1 }, {}], delete: [{}] }],
  ];
}

scenario('arguments: wrong input never causes an internal error', async (db) => {
  const { client } = db;
  await using txn = await client.begin();
  const reads = { get: ['k', LIMITS], batchGet: [['k'], {}], scan: [{ prefix: 'k', limit: 1 }] };
  const writes = { put: ['k', 'v', {}], batchPut: [[['k', 'v']], {}], delete: ['k', {}] };
  const others: Methods[] = [
    [await db.table(DEFINITION), { within: [txn], select: ['n'] }],
    [
      client,
      {
        begin: [LIMITS],
        transaction: [() => {}, { maxAttempts: 1 }],
        snapshot: [undefined, {}],
        watch: [{ prefix: 'k' }],
        deleteRange: ['x', 'y', {}],
        resolveLocks: [{}],
      },
    ],
    [await client.snapshot(), reads],
    [
      txn,
      {
        ...reads,
        ...writes,
        insert: ['k', 'v', {}],
        lockKeys: [['k'], {}],
        getForUpdate: ['k', {}],
        batchGetForShare: [['k'], {}],
      },
    ],
    [
      client.raw,
      {
        ...reads,
        ...writes,
        batchDelete: [['k'], {}],
        compareAndSwap: ['k', 'v', 'w', {}],
        batchScan: [[{ prefix: 'k' }], 1, {}],
        checksum: [{ prefix: 'k' }],
      },
    ],
  ];
  const internal: string[] = [];
  for (const [target, calls] of [...(await strictMethods(db)), ...others]) {
    for (const [method, valid] of Object.entries(calls)) {
      for (const args of mistakes(valid)) {
        await call(target, method, ...args).catch((error: unknown) => {
          if (!(error instanceof ClientError))
            internal.push(`${target.constructor.name}.${method} ${inspect(args, { breakLength: Infinity })}: ${error}`);
        });
      }
    }
  }
  assert.equal(internal.join('\n'), '');
});

scenario('arguments: a surplus one is rejected', async (db) => {
  for (const [target, calls] of await strictMethods(db)) {
    for (const [method, valid] of Object.entries(calls)) {
      await assert.rejects(call(target, method, ...valid, 'more'), /unexpected argument 'more'/, method);
    }
  }
  const [table, lock] = [await db.table(DEFINITION), await db.lock('l')];
  for (const part of [0, 7]) await assert.rejects(call(db, 'delete', 'users', part), /as an array/);
  await assert.rejects(call(db, 'removeExpired', { prefix: ['users'] }), /it takes none/);
  await assert.rejects(call(lock, 'renew', 60_000), /it takes none/);
  await assert.rejects(call(table, 'delete', 1, 2), /as an array/);
  await assert.rejects(call(table, 'all', 5), /limit\(\)/);
  await assert.rejects(call(table, 'count', 'n'), /filter\(\)/);
  await assert.rejects(call(table, 'drop', 'n'), /see dropColumn/);
  await assert.rejects(call(db.client.raw, 'batchDelete', 'key'), /must be an array/);
  await assert.rejects(
    db.transaction((tx) => call(lock, 'check', tx)),
    /use within\(tx\).check/,
  );
});

scenario('arguments: methods still work as callbacks', async (db) => {
  const table = await db.table({ ...DEFINITION, name: 'callbacks' });
  const bound = (target: object, method: string): ((...args: unknown[]) => unknown) =>
    Reflect.get(target, method).bind(target);
  await Promise.all([{ id: 1 }, { id: 2 }].map(bound(table, 'insert')));
  await Promise.all(['a', 'b'].map((key) => db.set(key, 1)));
  new Set(['a']).forEach(bound(db, 'delete'));
  assert.deepEqual(await Promise.all(['a', 'b'].map(bound(db, 'delete'))), [false, true]);
  assert.deepEqual(await Promise.all([1, 2].map(bound(table, 'get'))), await table.all());
  await assert.rejects(async () => bound(db, 'close')(5000), /pass \{ timeoutMs: 5000 \}/);
  await bound(db, 'close')('SIGTERM', 15);
});

scenario('arguments: input that would lose data is rejected', async (db) => {
  const table = await db.table({ ...DEFINITION, name: 'lossy' });
  await call(table, 'insert', { id: 1, doc: { at: new Date(0), absent: undefined } });
  for (const condition of [
    { n: {} },
    { or: [{ id: {} }] },
    { id: Object.create(null) },
    { id: { between: [0, 1, 2] } },
  ]) {
    await assert.rejects(async () => await table.filter(condition as never).delete(), InvalidArgumentError);
  }
  for (const lost of [
    new Map([[1, 2]]),
    new Set([1]),
    /x/,
    new Error('e'),
    Number.NaN,
    Uint8Array.of(1),
    Promise.resolve(),
  ]) {
    for (const doc of [lost, { nested: [lost] }]) await assert.rejects(call(table, 'patch', 1, { doc }), /JSON cannot/);
  }
  await assert.rejects(call(table, 'patch', 1, new Map([['n', 1]])), /expected an object with column values/);
  assert.deepEqual(await table.all(), [{ id: 1, n: null, doc: { at: '1970-01-01T00:00:00.000Z' } }]);
  await assert.rejects(cluster.open({ tls: { ca: '/etc/ca.pem' } }), /content of a PEM file/);
});

scenario('arguments: open rejects an option that its location cannot honor', async () => {
  for (const options of [{ storeConfig: {} }, { console: true }, { exclusive: true }, { preferAttached: true }])
    await assert.rejects(cluster.open(options), /is for a local database/);
  for (const options of [{ token: 'a' }, { tls: { ca: 'a' } }, { profile: 'a' }])
    await assert.rejects(open(':memory:', options), /is for a cluster/);
});
