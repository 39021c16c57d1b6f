/**
 * `npm run suite -- aging [--minutes N]` runs a month of a cluster from `init` in an hour. Backups, their retention, data
 * keys, scrubbing and TTLs follow the shortened day. Shorter periods take seconds, and size limits are small enough to
 * be reached. Memory and files must level off, and restores must equal the state that the database had.
 *
 * `TESSERA_BIN` names an installed `tessera`, in place of the sources.
 */
import assert from 'node:assert/strict';
import { createHash, randomInt } from 'node:crypto';
import { globSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { must } from '@tessera/base';
import { type Client, connect } from '@tessera/client';
import { openEmbedded } from '@tessera/embedded';
import { open } from '@tessera/kv';
import { parse, stringify, type TomlTable } from 'smol-toml';
import { ROOT } from '../../tools/house.ts';
import { eventually } from '../support/eventually.ts';
import { Process } from '../support/process.ts';
import { ignoreTransient, isTransient, readSlowly, runApplication } from './application.ts';

const [DAYS, KEPT_DAYS] = [30, 7];
const MIB = 2 ** 20;
/** It leaves clients the time to register their holds. */
const GC_LIFE_MS = 30_000;
/** A quantity that is proportional to the age grows by half between the two periods that are compared. */
const GROWTH_MAX = 1.2;

const { values } = parseArgs({ options: { minutes: { type: 'string', default: '60' } } });
const daySeconds = Math.round((Number(values.minutes) * 60) / DAYS);
assert.ok(daySeconds >= 10, `--minutes must be at least 5, not ${values.minutes}`);
const days = (count: number): string => `${count * daySeconds}s`;
const COMMON = { 'security.encryption.data-key-rotation-period': days(7), 'profiling.size-limit': '16KiB' };
const SETTINGS = {
  pd: { ...COMMON, 'auto-compaction-retention': '1m', 'schedule.hot-regions-write-interval': '10s' },
  store: {
    ...COMMON,
    'log-backup.max-flush-interval': '3s',
    'storage.scrub-interval': days(7),
    'storage.flush-interval': '20s',
    'raftstore.region-compact-check-interval': '10s',
    'raft-engine.purge-threshold': '8MiB',
    'storage.block-cache.capacity': '8MiB',
    'storage.reserve-space': '0',
  },
};

const directory = mkdtempSync(join(tmpdir(), 'tessera-aging-'));
console.log(`The logs are in ${directory}, which is kept after a failure.`);
const [bundles, backups] = [join(directory, 'cluster'), join(directory, 'backups')];
const profileOf = (name: string): string => join(bundles, 'clients', name, 'profile.toml');
const program = process.env['TESSERA_BIN']
  ? [process.env['TESSERA_BIN']]
  : [process.execPath, join(ROOT, 'packages/cli/bin/tessera.js')];
const tessera = (...args: string[]): Promise<string> => new Process([...program, ...args]).succeeds();
const asAdmin = (...args: string[]): Promise<string> => tessera(...args, '--profile', profileOf('admin'));

function startServer(kind: 'pd' | 'store', host: string): Process {
  const bundle = join(bundles, 'hosts', host);
  const file = join(bundle, `${kind}.toml`);
  const config = parse(
    readFileSync(file, 'utf8')
      .replaceAll('/etc/tessera', bundle)
      .replaceAll(`/var/lib/tessera/${kind}`, join(directory, kind, host)),
  );
  for (const [key, value] of Object.entries(SETTINGS[kind])) {
    const path = key.split('.');
    const name = must(path.pop(), 'a key is not empty');
    path.reduce((table, part) => (table[part] ??= {}) as TomlTable, config)[name] = value;
  }
  writeFileSync(file, stringify(config));
  return new Process([...program, kind, '--config', file], { logFile: join(directory, `${kind}-${host}.log`) });
}

function residentMib(pid: number): number {
  return Math.round(Number(/VmRSS:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024);
}

function filesOf(name: string): Record<string, number> {
  const files = readdirSync(join(directory, name), { recursive: true, withFileTypes: true }).filter((entry) =>
    entry.isFile(),
  );
  const bytes = files.reduce(
    (sum, file) => sum + (statSync(join(file.parentPath, file.name), { throwIfNoEntry: false })?.size ?? 0),
    0,
  );
  return { [`${name} files`]: files.length, [`${name} MiB`]: Math.round((10 * bytes) / MIB) / 10 };
}

interface State {
  readonly ts: bigint;
  readonly keys: number;
  readonly digest: string;
}

async function stateOf(client: Client): Promise<State> {
  const snapshot = await client.snapshot();
  const hash = createHash('sha256');
  let keys = 0;
  for await (const { key, value } of snapshot.scan()) {
    hash.update(`${key.length},${value.length}`).update(key).update(value);
    keys++;
  }
  return { ts: snapshot.ts, keys, digest: hash.digest('hex') };
}

async function checkRestore(expected: State): Promise<void> {
  const target = join(directory, `restored-${expected.ts}`);
  await tessera('restore', backups, '--to', `${expected.ts}`, '--embedded', target);
  await using restored = await openEmbedded(target);
  assert.deepEqual({ ...(await stateOf(restored)), ts: expected.ts }, expected);
  console.log(`The restore to ${expected.ts} matches in all ${expected.keys} keys.`);
}

/** Compares the peak of the last ten days with that of the ten days before, in which the retention was already at work. */
function checkLevels(samples: readonly Record<string, number>[]): void {
  const peak = (name: string, from: number): number =>
    Math.max(...samples.slice(from, from + 10).map((one) => one[name] ?? 0));
  const peaks = Object.keys(samples[0] ?? {}).map((name) => ({ name, middle: peak(name, 10), end: peak(name, 20) }));
  console.table(peaks);
  // Files and their preallocated space come in whole units.
  assert.deepEqual(
    peaks.filter(({ middle, end }) => end > GROWTH_MAX * middle + 2),
    [],
  );
}

const subnet = `127.${randomInt(1, 255)}.${randomInt(255)}`;
const hosts = [1, 2, 3].map((host) => `${subnet}.${host}`);
await tessera('init', ...hosts, '--pds', '1', '--dir', bundles);
const pd = startServer('pd', `${subnet}.1`);
const stores = hosts.map((host) => startServer('store', host));
const admin = await connect({ profile: profileOf('admin'), timeoutMs: 300_000 });
await eventually(async () => (await admin.pd.getAllStores()).length === hosts.length);
await tessera('init', 'add-client', 'shop', '--write', '--dir', bundles);
await asAdmin('backup', 'schedule', 'set', backups, '--every', days(1), '--keep', days(KEPT_DAYS));
await eventually(() => globSync(`${backups}/full-*/backupmeta`).length > 0);
const errors: unknown[] = [];
const db = await open({ profile: profileOf('shop'), onError: (error) => void errors.push(error) });

const stop = new AbortController();
const application = runApplication(db, daySeconds * 1000, stop.signal);
// PD's own collector accepts no life time below ten minutes.
const collector = setInterval(() => void admin.gc({ keepMs: GC_LIFE_MS }).catch(ignoreTransient), 10_000);
const states: State[] = [];
const samples: Record<string, number>[] = [];
const checks: Promise<void>[] = [];
const startMs = performance.now();
for (let day = 1; day <= DAYS; day++) {
  await sleep(Math.max(0, startMs + day * daySeconds * 1000 - performance.now()));
  for (const server of [pd, ...stores]) server.checkAlive();
  const state = await stateOf(admin);
  states.push(state);
  // The retention can remove a folder while it is being listed.
  const files = await eventually(() => ({ ...filesOf('pd'), ...filesOf('store'), ...filesOf('backups') }));
  samples.push({
    keys: state.keys,
    'pd RSS': residentMib(pd.pid),
    'store RSS': Math.max(...stores.map(({ pid }) => residentMib(pid))),
    'application RSS': residentMib(process.pid),
    ...files,
  });
  console.log(`day ${day}: ${JSON.stringify(samples.at(-1))}`);
  if (day % 10 === 3) checks.push(readSlowly(db, 4 * GC_LIFE_MS));
  if (day % 6 === 0) checks.push(checkRestore(must(states.at(-randomInt(2, 5)), 'six days have passed')));
}
stop.abort();
console.log(`${await application} orders were each processed once, with ${errors.length} errors in background work.`);
await Promise.all(checks);
clearInterval(collector);
console.log(await asAdmin('backup', 'status'));
await Promise.all([db.close(), admin.close()]);
checkLevels(samples);
assert.deepEqual(
  errors.filter((error) => !isTransient(error)),
  [],
);
await Promise.all([...stores, pd].map((server) => server.stop()));
rmSync(directory, { recursive: true });
