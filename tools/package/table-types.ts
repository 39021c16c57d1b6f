/** Tests of types. They never run, and `npm run suite -- package` compiles them against the packed declarations. */
import {
  type AnyTable,
  type ColumnName,
  type Columns,
  type Database,
  defineTable,
  type Filter,
  jsonColumn,
  type KvMigration,
  type KvTable,
  type NewRow,
  op,
  type Patch,
  type PrimaryKey,
  type Row,
  type Table,
  textColumn,
} from '@tessera/kv';

type Same<A, B> = [A, B] extends [B, A] ? (0 extends 1 & A ? false : true) : false;
const check = <_ extends true>(): void => {};

export const ORDERS = defineTable({
  name: 'orders',
  columns: {
    tenant: 'text',
    id: 'text',
    status: textColumn<'new' | 'paid'>(),
    channel: textColumn<'web' | 'phone'>({ nullable: true }),
    total: 'int',
    tags: jsonColumn<string[]>(),
  },
  primaryKey: ['tenant', 'id'],
  indexes: { byStatus: ['tenant', 'status'] },
  generated: { id: 'uuid' },
  defaults: { status: 'new', tags: () => [] },
});
const USERS = { name: 'users', columns: { id: 'int', mail: 'text?' }, primaryKey: 'id' } as const;

interface Order {
  tenant: string;
  id: string;
  status: 'new' | 'paid';
  channel: 'web' | 'phone' | null;
  total: number;
  tags: string[];
}

check<Same<Row<typeof ORDERS>, Order>>();
check<Same<Row<typeof ORDERS.columns>, Order>>();
check<Same<Row<typeof USERS>, { id: number; mail: string | null }>>();
check<Same<Row<{ columns: 'text'; name: 'int' }>, { columns: string; name: number }>>();
export const smallest: NewRow<typeof ORDERS> = { tenant: 'a', total: 1 };
// @ts-expect-error: the total has no default
export const incomplete: NewRow<typeof ORDERS> = { tenant: 'a' };
// @ts-expect-error: the primary key names no column
defineTable({ name: 'bad', columns: { id: 'int' }, primaryKey: 'key' });

export async function tables(db: Database, body: { readonly text: string }): Promise<void> {
  const orders: KvTable<typeof ORDERS> = await db.table(ORDERS);
  const users: KvTable<typeof USERS> = await db.table(USERS);
  const untyped: KvTable<AnyTable> = await db.table('orders');
  const plainRow: Record<string, string> = {};
  await untyped.insert(plainRow);
  await untyped.patch(1, plainRow);
  const anyRow: Row<Columns> = plainRow;
  untyped.filter(plainRow).filter(anyRow['id'] === undefined ? {} : plainRow);
  const older: KvTable<Table<typeof USERS.columns, 'id'>> = users;
  check<Same<Awaited<ReturnType<typeof orders.get>>, Order | undefined>>();
  await db.transaction(async (tx) => {
    const within: KvTable<typeof ORDERS> = orders.within(tx);
    await within.insert(smallest);
    await older.within(tx).insert({ id: 1 });
  });
  // @ts-expect-error: not a status
  await orders.insert({ tenant: 'a', total: 1, status: 'lost' });

  const mine: Filter<typeof ORDERS> = { tenant: body.text, status: op.in(['new', 'paid']), total: op.between(1, 5) };
  const rows = await orders.filter(mine).toArray();
  check<Same<typeof rows, Order[]>>();
  orders.filter(op.or({ status: 'paid' }, op.not({ channel: op.isNull(), id: op.startsWith(body.text) })));
  const either = op.or({ total: op.gt(1) }, { tags: op.isNull() });
  orders.filter(either);
  untyped.filter({ tenant: body.text, total: op.gt(1), id: op.contains('a') });
  // @ts-expect-error: an operator as a plain object
  orders.filter({ tenant: { '<>': '' } });
  // @ts-expect-error: null needs op.isNull()
  orders.filter({ channel: null });
  // @ts-expect-error: the type of the column
  orders.filter({ total: op.gt('1') });
  // @ts-expect-error: not a status
  orders.filter({ status: op.ne('lost') });
  // @ts-expect-error: a pattern on a number
  orders.filter({ total: op.startsWith('1') });
  // @ts-expect-error: a misspelled column
  orders.filter(op.or({ totl: 1 }));

  const changes: Patch<typeof ORDERS> = { total: op.increment(1), channel: null, status: 'paid' };
  await orders.patch(['a', 'b'], changes);
  // @ts-expect-error: an operator as a plain object
  await orders.filter(mine).patch({ total: { increment: 1 } });
  // @ts-expect-error: a text has no increment
  await orders.patch(['a', 'b'], { tenant: op.increment('a') });

  await orders.deletePrefix(['a']);
  await users.deletePrefix([1]);
  await untyped.deletePrefix(['a']);
  // @ts-expect-error: the empty prefix
  await orders.deletePrefix([]);
  // @ts-expect-error: the type of the first column
  orders.watch({ prefix: [1] });
  for await (const change of orders.watch({ prefix: ['a'] })) check<Same<typeof change.value, Order | undefined>>();
  const entries = await db.list<number>({ prefix: ['a'] }).all();
  check<Same<(typeof entries)[number]['value'], number>>();
}

const WITH_CENTS = defineTable({ ...ORDERS, columns: { ...ORDERS.columns, cents: 'int' } });
check<Same<Row<typeof WITH_CENTS>, Order & { cents: number }>>();
export const later: NewRow<typeof WITH_CENTS> = { tenant: 'a', total: 1, cents: 100 };

export const migration: KvMigration = {
  name: '002',
  async up(m) {
    await m.createTable(ORDERS);
    await m.addColumn('orders', 'cents', 'int', { backfill: (row: Row<typeof ORDERS>) => 100 * row.total });
    // @ts-expect-error: a misspelled column
    await m.addColumn('orders', 'cents', 'int?', { backfill: (row: Row<typeof ORDERS>) => row.totl });
    await m.addColumn('orders', 'size', textColumn<'s' | 'm'>(), { default: 's' });
    await m.updateRows('orders', (row: Row<typeof ORDERS>): Patch<typeof ORDERS> => ({ total: row.total + 1 }), {
      id: 'step1',
    });
  },
};

/** Functions that are generic in the columns of a table. */
export async function generic<C extends Columns, P extends PrimaryKey<C>, O extends ColumnName<C>, K extends keyof C>(
  table: KvTable<Table<C, P, O>>,
  [fresh, changes]: readonly [NewRow<C, O>, Patch<C>],
  [name, key]: readonly [ColumnName<C>, K],
): Promise<[Row<C> | undefined, unknown, Row<C>[K] | undefined, Pick<Row<C>, K> | undefined, NewRow<C, K>?]> {
  await table.insert(fresh);
  await table.filter({}).patch(changes);
  const row = await table.first();
  return [row, row?.[name], row?.[key], row];
}
