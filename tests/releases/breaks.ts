/** The intended breaks of programs that follow the previous release's manual. Empty the list after a release. */
interface Break {
  readonly change: string;
  /** What a user must do. CHANGELOG.md has the same step under "Upgrade notes". */
  readonly upgrade: string;
  /** The findings of `npm run suite -- previous` that the break causes, as it prints them. There may be none. */
  readonly findings: readonly string[];
}

export const BREAKS: readonly Break[] = [
  {
    change:
      'Transactions are serializable by default, so they also run again or fail if what they have only read changes.',
    upgrade:
      "Pass isolation: 'snapshot' where a write may rest on outdated reads, and retry ReadConflictError after begin().",
    findings: [],
  },
  {
    change: '`client.snapshot(ts)` rejects a timestamp that PD has not issued yet.',
    upgrade: 'Call `client.snapshot()` for the current state, and take other timestamps from snapshots or commits.',
    findings: [],
  },
  {
    change: '`tessera export --raw` fails on a key with a TTL.',
    upgrade: 'Use `tessera backup --raw` or `tessera copy`, or add `--no-ttl`.',
    findings: [],
  },
  {
    change: 'A restore with a log fails if the backup has raw keys of API V1.',
    upgrade: 'Add `--allow-stale-raw` to restore them as of the backup.',
    findings: [],
  },
  {
    change: 'A directory records `keepVersionsMs`, so removing the option no longer shortens its history.',
    upgrade: 'To return to the default, open the directory once with `keepVersionsMs: 600_000`.',
    findings: [],
  },
  {
    change: 'A flashback on the handle or with the profile of an app reverts only that app, and a restore is rejected.',
    upgrade: 'Pass db.client, or use a profile without an app, to revert or restore the whole database.',
    findings: [],
  },
  {
    change: 'A snapshot from before a range deletion fails with SnapshotTooOldError when it reads the range.',
    upgrade: 'Take a new snapshot after deleteRange, drop or deleteApp.',
    findings: [],
  },
  {
    change: 'An interrupted range deletion or restore keeps its range unavailable.',
    upgrade: 'Repeat the command, or run "tessera ctl unsafe release-range".',
    findings: [],
  },
  {
    change: 'A flashback and a restore are rejected unless all stores run 0.11.0 or later.',
    upgrade: "Finish the upgrade first. On TiKV's stores, use TiDB's FLASHBACK CLUSTER and BR.",
    findings: [],
  },
  {
    change: 'Servers, clients and the processes of a shared directory work only with those of the adjacent release.',
    upgrade: 'Upgrade to 0.10.0 first, or stop all servers and applications and start them with this release.',
    findings: [],
  },
  {
    change:
      'A location in quotes, with a space at either end, or that looks like a damaged URL or an address is rejected instead of opened as a directory.',
    upgrade: 'Correct the URL. To open a directory with such a name, begin it with `./`.',
    findings: [],
  },
  {
    change: 'A directory with parameters, such as `./data?app=shop`, is rejected. They had no effect.',
    upgrade: 'Rename the directory, whose data belongs to no app, and pass options in the second argument.',
    findings: [],
  },
  {
    change: '`table.within(undefined)` is rejected. It ran the calls outside of any transaction.',
    upgrade: 'For an optional transaction, write `tx ? table.within(tx) : table`.',
    findings: [],
  },
  {
    change: "`table.within` rejects another client's transaction. It read and wrote that client's database.",
    upgrade: 'Open the table on the client or handle that begins the transaction.',
    findings: [],
  },
  {
    change: 'Every unknown option and surplus argument is rejected, and so is a `timeoutMs` that is not a number.',
    upgrade:
      'Correct or remove what the `TesseraWarning`s of 0.10.0 name. Wrap a method that you pass to `then` or `Array.from` in an arrow function.',
    findings: [],
  },
  {
    change:
      '`open` rejects `storeConfig`, `console`, `exclusive` and `preferAttached` for a cluster, and `tls` and `token` for a local database.',
    upgrade: 'Pass these options only with the location that they apply to.',
    findings: [],
  },
  {
    change:
      '`where` and `update` of tables are removed, because a value from a request could act as an operator. `updateRows` no longer takes `{ increment: n }`.',
    upgrade:
      'Use `filter` and `patch`, and write operators with `op`: `op.gt(18)`, `op.isNull()`, `op.or(a, b)`, `op.increment(1)`.',
    findings: ['Changes', 'Query.where', 'Selection.update', 'Selection.where', 'Table.update', 'Table.where'].map(
      (name) => `names: ${name}`,
    ),
  },
  {
    change: 'A migration step fails if its callback reads a column that the table does not have.',
    upgrade: "Correct the name, or test for the column with `'name' in row`.",
    findings: [],
  },
  {
    change: '`updateRows`, `updateEntries` and `transaction` in migrations need an `id`.',
    upgrade:
      "Add `{ id: 'NAME' }` to each, also in applied migrations, which new databases run. If a migration is unfinished, the error names the id to pass.",
    findings: [],
  },
  {
    change: 'Without TLS, a token is sent only to a loopback address.',
    upgrade: 'Enable TLS, or set `TESSERA_ALLOW_PLAINTEXT_TOKENS=true` for every server, application and command.',
    findings: [],
  },
  {
    change: 'The Helm chart needs `tlsSecret` or `insecure=true`.',
    upgrade: 'Add `--set insecure=true` to the upgrade of a cluster without TLS.',
    findings: [],
  },
  {
    change: '`cert-allowed-cn` is compared exactly.',
    upgrade: 'List the full names, or set `cert-allowed-match = "substring"`.',
    findings: [],
  },
  {
    change: 'A plaintext backup, log backup, schedule or copy of a database that is encrypted at rest is rejected.',
    upgrade: 'Pass a key, encrypt the target of a copy, or pass `--allow-plaintext` or `allowPlaintext: true`.',
    findings: [],
  },
  {
    change: 'A new directory with a master key needs `data-encryption-method`.',
    upgrade: 'Set it to `aes256-ctr` or `plaintext`.',
    findings: [],
  },
  {
    change: 'A forward proxy is never bypassed, and receives plain requests for `http://` endpoints.',
    upgrade:
      'List the endpoints that it cannot reach in `NO_PROXY`, without IPv6 CIDR blocks. Unset a `socks5://` proxy.',
    findings: [],
  },
  {
    change: 'New data directories and backups give no access to other users.',
    upgrade: 'Give a user who reads them the group of their directory.',
    findings: [],
  },
  {
    change: 'The URL of the console of an embedded database contains a secret.',
    upgrade: 'Use the URL that is printed, or that `onListening` receives.',
    findings: [],
  },
  {
    change:
      'A prefix, app, namespace, keyspace or watched key that is `undefined` is rejected, and so is an empty one on a command line or in `flashback`.',
    upgrade: 'Omit the option.',
    findings: [],
  },
  {
    change: 'The app `default` is rejected.',
    upgrade: "Pass `{ app: 'default', sharesEntries: true }`, or `--namespace default`.",
    findings: [],
  },
  {
    change:
      'The options `namespace` and `tableNamespace`, `?namespace=` in URLs, and `shell --namespace` are removed, because namespaces shared their tables and migrations.',
    upgrade:
      'Use `app`. If the application has tables or migrations and did not set both options to one name, stop it and call `db.adoptTables([...])` once. Export and import the entries of a namespace whose name contains `/`.',
    findings: ['names: OpenOptions.namespace', 'names: OpenOptions.tableNamespace'],
  },
  {
    change: '`connect` and `openEmbedded` reject `keyspace` in API V1, where it had no effect.',
    upgrade: 'Remove the option, or move the data to API V2.',
    findings: [],
  },
  {
    change: '`upsert` with `onConflict` keeps the columns that the new row omits.',
    upgrade: "Pass `omitted: 'reset'` to reset them, or assign null.",
    findings: [],
  },
  {
    change:
      'Values that were changed silently are rejected: in a `json` column an instance without `toJSON`, a Buffer, a function or an invalid Date; a symbol key in a value; an unpaired surrogate in a raw key or value.',
    upgrade: 'Convert the value first, for example with `{ ...instance }` or `toWellFormed()`.',
    findings: [],
  },
  {
    change:
      'A value or row above 6 MiB fails with `InvalidArgumentError`. Tables have fixed limits on keys, columns, indexes and nesting.',
    upgrade: 'Catch that class instead of `TxnTooLargeError`, and see the limits of values in the reference.',
    findings: [],
  },
  {
    change:
      '`tessera import` fails where it dropped or changed data: different records with one key, an unnamed column, totals or units, a full row above the header, stray quotes, rounded numbers or times, and a repeated JSON property.',
    upgrade:
      'Add the option that the error names: `--allow-duplicates`, `--skip-unnamed-columns`, `--skip-lines`, `--allow-summary-rows`, `--quoting`, `--escape-formulas` or `--allow-rounding`.',
    findings: [],
  },
  {
    change: '`tessera import --table` keeps the stored values of the columns that a record lacks.',
    upgrade: 'Add `--omitted-columns reset` to replace whole rows.',
    findings: [],
  },
  {
    change: 'Tessera needs Node.js 26.15.',
    upgrade: 'Upgrade Node.js first, also on the servers.',
    findings: [],
  },
  {
    change: 'The deprecated aliases and their hidden flags are removed.',
    upgrade:
      'Replace `backUp` by `backup`, `over` and `--over` by `allowNonEmpty` and `--allow-non-empty`, `--no-check` by `--no-checksum`, `--table-namespace` by `--app`, `watch.begun` by `watch.startTs`, and the classes `BulkError`, `KeysApartError` and `RefusedError` by `BackupError`, `CrossRegionError` and `RequestRejectedError`. `error.name` is unchanged.',
    findings: ['names: KeysApartError', 'names: RefusedError', 'names: RestoreOptions.over'],
  },
  {
    change: "A call from a transaction's callback on the same handle is rejected unless it is part of the transaction.",
    upgrade: 'Use `tx` or `within(tx)`. If the call is meant to be independent, wrap it in `tx.outside(() => ...)`.',
    findings: [],
  },
  {
    change: 'A write of a transaction that has failed, and whose error was not handled, fails the commit.',
    upgrade: 'Await the write, and catch the error if the transaction should continue.',
    findings: [],
  },
  {
    change: '`connect`, `loadProfile` and `tessera copy` reject a profile with `app`, which they ignored.',
    upgrade: 'Use `open({ profile })` and its `db.client`, or a profile without `app`.',
    findings: [],
  },
  {
    change: '`renameIndex` in a migration fails if the index does not exist.',
    upgrade: 'Add the index with `addIndex` in an earlier step.',
    findings: [],
  },
  {
    change: '`db.close(5000)` and `consumer.stop(5000)` are rejected.',
    upgrade: 'Pass `{ timeoutMs: 5000 }`.',
    findings: [],
  },
  {
    change:
      "The `maxAttempts` and `backoffMs` of a producer's queue are stored with its jobs, and override the consumer's.",
    upgrade: 'Remove them from a producer whose consumers should decide.',
    findings: [],
  },
  {
    change: 'A store does not start with an invalid value, or with `security.cert-allowed-san` but no TLS.',
    upgrade: 'Run it with `--config-check`, and correct or remove the key.',
    findings: [],
  },
  {
    change: 'An import recognizes UTF-16 only by its byte order mark.',
    upgrade: 'For a file without one, pass `--encoding utf-16le` or `utf-16be`.',
    findings: [],
  },
];
