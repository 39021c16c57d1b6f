/**
 * A process whose clients repeat a large operation, for `bench -- mixed`. The last message sets the number of clients.
 * They read a whole table with KvScan or a pushed-down sum, or transfer raw data in bulk (`bulk.ts`).
 */
import { must } from '@tessera/base';
import { type Client, connect } from '@tessera/client';
import { BULK_KINDS, type BulkKind, BulkWork } from './bulk.ts';

const ROWS = 100_000;
const ROWS_OF_CALL = 2000;

export interface Scanning {
  readonly pd: string;
  readonly clients: number;
  readonly kind: 'sum' | 'scan' | BulkKind;
  /** An existing directory for backups. */
  readonly directory: string;
}

const openTable = (client: Client) =>
  client.table({ name: 'mixed', columns: { id: 'int', a: 'int', b: 'int', note: 'text' }, primaryKey: 'id' });

interface Store {
  readonly client: Client;
  readonly table: Awaited<ReturnType<typeof openTable>>;
  bulk?: BulkWork;
}

async function open(pd: string): Promise<Store> {
  const client = await connect({ pdEndpoints: [pd] });
  const table = await openTable(client);
  for (let start = 0; start < ROWS; start += ROWS_OF_CALL) {
    const rows = Array.from({ length: ROWS_OF_CALL }, (_, i) => {
      const id = start + i;
      return { id, a: (id * 7919) % ROWS, b: id % 100, note: 'x'.repeat(20) };
    });
    await table.upsert(rows);
  }
  return { client, table };
}

/** Keyed by PD address. */
const opened = new Map<string, ReturnType<typeof open>>();
let running = 0;
let wanted: Scanning | undefined;
/** Rows that were read, summed or moved. */
let rows = 0;

async function work(mine: Scanning, { client, table, bulk }: Store): Promise<void> {
  const { kind } = mine;
  running++;
  try {
    while (wanted === mine) {
      if (kind === 'sum') {
        await table.where({ b: { '<': 50 } }).aggregate({ total: { sum: 'a' } });
        rows += ROWS;
        continue;
      }
      if (kind !== 'scan') {
        rows += await must(bulk, 'filled before').run(kind, () => wanted === mine);
        continue;
      }
      for await (const _ of (await client.snapshot()).scan({ pageSize: 1000 })) {
        rows++;
        if (wanted !== mine) break;
      }
    }
  } finally {
    running--;
  }
}

/** Starts the next clients, then returns how many times the table was read or transferred since the last message. */
async function change(next: Scanning): Promise<number> {
  const to = opened.get(next.pd) ?? open(next.pd);
  opened.set(next.pd, to);
  const store = await to;
  wanted = undefined;
  while (running > 0) await new Promise((resolve) => setTimeout(resolve, 5));
  if (BULK_KINDS.some((kind) => kind === next.kind)) {
    store.bulk ??= await BulkWork.open(store.client, `${next.directory}/${opened.size}-${next.pd.replace(/\W/g, '-')}`);
  }
  const done = rows / ROWS;
  rows = 0;
  if (next.clients > 0) wanted = next;
  for (let i = 0; i < next.clients; i++) {
    work(next, store).catch((error) => {
      console.error(error);
      process.exit(1);
    });
  }
  return done;
}

process.on('message', (next: Scanning) => {
  change(next).then(
    (done) => process.send?.(done),
    (error) => {
      console.error(error);
      process.exit(1);
    },
  );
});
process.on('disconnect', () => process.exit());
