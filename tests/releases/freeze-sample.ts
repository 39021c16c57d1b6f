/**
 * `node tests/releases/freeze-sample.ts RELEASE` lets a release write its sample (`sample-contents.ts`). Run it once, when the
 * release is added to `RELEASES`.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { constants, zstdCompressSync } from 'node:zlib';
import { Program } from '../integration/program.ts';
import { Cluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { RELEASES, unpackRelease } from '../support/release.ts';
import { archiveOf, ENTRIES, ITEMS, isFrom, type Notes, PAIRS, ROWS } from './sample-contents.ts';

const release = process.argv[2] as keyof typeof RELEASES;
assert.ok(release in RELEASES, `name one of ${Object.keys(RELEASES).join(', ')}`);
assert.ok(!existsSync(archiveOf(release)), `the sample of ${release} is frozen`);
using work = mkdtempDisposableSync(join(tmpdir(), 'tessera-sample-'));
const main = unpackRelease(RELEASES[release], join(work.path, 'release'));
const load = (name: string) => import(pathToFileURL(join(work.path, `release/packages/${name}/src/index.ts`)).href);
const path = (name: string): string => join(work.path, 'sample', name);
const notes: Notes = {};

async function run(...args: string[]): Promise<string> {
  const { code, out, err } = await new Program(args, [], main).finished;
  assert.equal(code, 0, `${args.join(' ')}: ${out}${err}`);
  return out;
}

function put(client: import('@tessera/client').Client, pairs: typeof PAIRS): Promise<void> {
  return client.transaction(async (txn) => {
    for (const [key, value] of pairs) await txn.put(key, value);
  });
}

async function writeCluster(): Promise<void> {
  const hasLog = isFrom('0.3.0', release);
  const storeConfig = `storage.reserve-space = "0KiB"\n${hasLog ? 'log-backup.max-flush-interval = "1s"\nlog-backup.min-ts-interval = "1s"\n' : ''}`;
  mkdirSync(path('cluster'), { recursive: true });
  await using cluster = await Cluster.start({ directory: path('cluster'), stores: 1, storeConfig, mainOf: () => main });
  const pd = ['--pd', cluster.pd.address];
  const client = await (await load('client')).connect({ pdEndpoints: cluster.pdEndpoints });
  await put(client, PAIRS.slice(0, 20));
  await cluster.stores[0]?.stop('SIGTERM');
  await cluster.stores[0]?.start();
  if (hasLog) await run('backup', 'log', 'start', ...pd, path('log'));
  const full = isFrom('0.2.0', release) && JSON.parse(await run('backup', ...pd, path('full'), '--json'));
  await put(client, PAIRS.slice(20));
  notes.ts = String(await client.pd.getTimestamp());
  if (hasLog) {
    await run('backup', ...pd, path('next'), '--since', full.ts);
    await eventually(() => run('verify', path('full'), '--log', path('log'), '--to', `${notes.ts}`), {
      timeoutMs: 30_000,
    });
    await run('backup', 'log', 'stop', ...pd);
  }
  await client.close();
  await cluster.stop('SIGKILL');
}

async function writeEmbedded(): Promise<void> {
  const options = { storeConfig: { 'storage.reserve-space': '0KiB' } };
  const client = await (await load('embedded')).openEmbedded(path('embedded'), options);
  await put(client, PAIRS);
  await client.close();
  if (!isFrom('0.3.0', release)) return;
  const db = await (await load('kv')).open(path('embedded'), options);
  const items = await db.table(ITEMS);
  await items.insert(ROWS);
  await db.queue('jobs').enqueue('job');
  const watch = db.watch({ prefix: ['entry'] });
  await watch.ready;
  for (const [key, value] of ENTRIES) {
    notes.watchToken = watch.token;
    await db.set(key, value);
    await watch[Symbol.asyncIterator]().next();
  }
  if (isFrom('0.4.0', release)) notes.rowCursor = (await items.orderBy('id').page({ limit: 1 })).cursor;
  notes.listCursor = (await db.list({ prefix: ['entry'], limit: 1 }).page()).cursor;
  await db.close();
  for (const name of ['items.csv', 'items.jsonl'])
    await run('export', path(name), '--table', 'items', '--embedded', path('embedded'));
}

await writeCluster();
await writeEmbedded();
writeFileSync(path('notes.json'), JSON.stringify(notes));
// The harness has written the logs and the configuration files. A placeholder holds only random bytes.
const omitted = ['./cluster/*.log', './cluster/*.toml', 'space_placeholder_file'].map((name) => `--exclude=${name}`);
const archive = execFileSync(
  'tar',
  ['c', '--sparse', '--owner=0', '--group=0', '--no-wildcards-match-slash', ...omitted, '.'],
  {
    cwd: path(''),
    maxBuffer: 2 ** 30,
  },
);
writeFileSync(archiveOf(release), zstdCompressSync(archive, { params: { [constants.ZSTD_c_compressionLevel]: 15 } }));
