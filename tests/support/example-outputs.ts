/** What each program in `examples` prints. */

/** The output of the examples that use raw keys. Their store has TTL enabled, so it serves no transactions. */
export const RAW = {
  'quick-start.ts': 'hello\nundefined',
  'scans.ts': 'mars\nmercury\nplanet/venus',
  'ttl-and-cas.ts': 'true false worker-1\nseconds left: 30',
  'atomic-batch.ts': '{ applied: true }',
  'batch-loading.ts': 'value 4999 undefined',
  'error-handling.ts': 'cancelled\nfix the arguments',
};
export const EXPECTED: Readonly<Record<string, string>> = {
  ...RAW,
  'hello-cluster.ts': 'hello',
  'bank.ts': '70',
  'transfer.ts': '30',
  'serializable.ts': '1',
  'transactions.ts': 'conflict on color/sky',
  'shared-locks.ts': 'order for Ada',
  'snapshots.ts': 'sun\nrain',
  'custom-indexes.ts': '1 ada@example.com',
  'tenants.ts': 'insert acme\n1\n1 1',
  'tables.ts': [
    '1815 Emma\n1817 Persuasion\n2',
    "[\n  { author: 'Austen', books: 3, total: '25.40' },\n  { author: 'Shelley', books: 1, total: '12.00' }\n]",
  ].join('\n'),
  'migrations.ts': "[ '001-products', '002-exact-price' ]\n{ id: 1, name: 'Pen', price: '2.50', slug: 'pen' }",
  'table-transactions.ts': "{ item: 'pen', count: 2 }",
  'watch.ts': "[ 'jobs', 1 ] print\n[ 'jobs', 2 ] mail",
  'watch-cache.ts': "[ 'London', 'New York' ]",
  'client-watch.ts': "[ 'London', 'New York' ]",
  'hello-kv.ts': "{ name: 'Ada', born: 1815 }",
  'kv-five-tasks.ts': "1 { email: 'ada@example.com' } undefined",
  'kv-collections.ts': "ValidationError\n[ 'grace' ] 30",
  'kv-lock.ts': 'undefined',
  'kv-queue.ts': 'welcome, ada@example.com',
  'kv-adapters.ts': 'hello Mars',
  'embedded.ts': 'visits: 1',
  'embedded-backup.ts': 'London',
  'servers.ts': 'hello',
};
