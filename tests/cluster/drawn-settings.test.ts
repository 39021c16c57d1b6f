/** Whatever a store or PD accepts, in its file or online, it also starts with. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, Prng, utf8 } from '@tessera/base';
import type { ConfigItem } from '@tessera/base/config';
import { replaceFile } from '@tessera/env';
import { CONFIG as PD, parsePdConfig, validatePdConfig } from '@tessera/pd';
import { Trio } from '@tessera/pd/testing';
import {
  machineOf,
  parseStoreConfig,
  CONFIG as STORE,
  type Store,
  type StoreConfig,
  validateSavedConfig,
} from '@tessera/store';
import { MemoryLog, TestCluster } from '@tessera/store/testing';

const SEEDS = Array.from({ length: Number(process.env['SETTINGS_SEEDS'] ?? 8) }, (_, i) => i + 1);
const FILE = '/store.toml';
const CACHE = 'storage.block-cache.capacity';
const MEMTABLES = 'storage.flow-control.memtables-threshold';

/** Draws at and beyond the bounds. Free text, such as an address or a path, stays at its default. */
function drawValue(
  random: Prng,
  { kind, default: initial, min = 0, max = 2 ** 53 - 1, oneOf }: ConfigItem<unknown>,
): unknown {
  if (kind === 'flag') return random.chance(0.5);
  if (typeof initial !== 'number') return oneOf === undefined ? initial : random.pick(oneOf);
  const value = random.pick([0, 1, min, max, 2 * max, initial / 3, 3 * initial, 7 * initial]);
  if (kind === 'float') return value;
  return kind === 'duration' ? `${value}ms` : `${Math.round(value)}`;
}

/** Adds each line that `check` accepts to the file. */
function drawFile(first: string, draw: () => [key: string, value: unknown], check: (toml: string) => unknown): string {
  let toml = first;
  for (let i = 0; i < 40; i++) {
    const [key, value] = draw();
    const next = `${toml}${key} = ${JSON.stringify(value)}\n`;
    try {
      check(next);
      toml = next;
    } catch (error) {
      assert.match((error as Error).name, /^(Config|Encryption)Error$/);
    }
  }
  return toml;
}

class StoreWithFile extends TestCluster {
  parse(toml: string): StoreConfig {
    return parseStoreConfig(toml, { 'storage.data-dir': '/store', 'pd.endpoints': [this.pd.address] });
  }

  async startFromFile(toml?: string): Promise<Store> {
    if (toml !== undefined) await replaceFile(this.env.disk, FILE, utf8(toml));
    const config = this.parse(fromUtf8(await this.env.disk.readFile(FILE)));
    return await this.withTime(this.startStore(config, { configPath: FILE }));
  }

  async request(change?: object): Promise<{ status: number; text: string }> {
    const options = change === undefined ? {} : { method: 'POST', body: utf8(JSON.stringify(change)) };
    const { status, body } = await this.withTime(
      this.env.network.request('http://127.0.0.1:20180/config', { ...options, timeoutMs: 10_000 }),
    );
    return { status, text: typeof body === 'string' ? body : fromUtf8(body ?? new Uint8Array()) };
  }
}

for (const seed of SEEDS) {
  test(`drawn settings: a store starts with the file and the online changes of seed ${seed}`, async (t) => {
    const random = new Prng(seed);
    const cluster = new StoreWithFile();
    t.after(() => cluster.close());
    await cluster.startPd();
    // LMDB needs a real disk, and the others make the disk in memory allocate that many bytes.
    const keys = STORE.keys.filter((key) => !/kv-engine|reserve-|raft-engine.target-file-size/.test(key));
    const draw = (key = random.pick(keys)): [string, unknown] => [key, drawValue(random, STORE.item(key))];
    const limit = `memory-usage-limit = "${random.int(300, 2048)}MiB"\n`;
    const toml = drawFile(limit, draw, (text) => validateSavedConfig(cluster.parse(text), machineOf(cluster.env)));
    const store = await cluster.startFromFile(toml);
    const online = keys.filter((key) => STORE.item(key).online === true);
    const saved = new Set<string>();
    for (let i = 0; i < 30; i++) {
      const [key, value] = draw(random.pick(random.chance(0.2) ? [CACHE, MEMTABLES] : online));
      const before = await cluster.request();
      const { status, text } = await cluster.request({ [key]: value });
      if (status !== 200) assert.deepEqual(await cluster.request(), before, text);
      else {
        assert.doesNotMatch(text, /cannot be saved/);
        saved.add(key);
      }
    }
    const savedValues = async (): Promise<unknown> =>
      STORE.leaves(JSON.parse((await cluster.request()).text)).filter(([key]) => saved.has(key));
    const before = await savedValues();
    assert.ok(saved.size > 5);
    await cluster.withTime(store.close(), 1000);
    await cluster.startFromFile();
    assert.deepEqual(await savedValues(), before);
  });

  test(`drawn settings: PD starts with the file and the online changes of seed ${seed}`, async (t) => {
    const random = new Prng(seed);
    const trio = new Trio();
    t.after(() => trio.close());
    // An existing cluster would have to be reachable.
    const keys = PD.keys.filter((key) => key !== 'initial-cluster-state');
    const draw = (key = random.pick(keys)): [string, unknown] => [key, drawValue(random, PD.item(key))];
    const config = parsePdConfig(drawFile('data-dir = "/pd"\n', draw, (text) => validatePdConfig(parsePdConfig(text))));
    await trio.start([0], config);
    const online = keys.filter((key) => PD.item(key).online === true && key !== 'log.level');
    const initial = await trio.http(0, '/config');
    for (let i = 0; i < 30; i++) {
      const [key, value] = draw(random.pick(online));
      await trio.http(0, random.chance(0.3) ? '/config?ttlSecond=600' : '/config', 'POST', { [key]: value });
    }
    const before = await trio.http(0, '/config');
    assert.notDeepEqual(before, initial);
    await trio.stop(0);
    await trio.start([0], config);
    assert.deepEqual(await trio.http(0, '/config'), before);
  });
}

test('saved settings: a store replaces those that exceed its memory, and rejects them online', async (t) => {
  const cluster = new StoreWithFile();
  t.after(() => cluster.close());
  await cluster.startPd();
  for (const [key, value] of [
    [CACHE, '1800MiB'],
    [MEMTABLES, 15],
  ] as const) {
    const store = await cluster.startFromFile(
      `memory-usage-limit = "2GiB"\nrocksdb.defaultcf.write-buffer-size = "64MiB"\n${key} = "${value}"`,
    );
    assert.ok(
      cluster.log.lines.some((line) => line.startsWith('WARN') && line.includes(key) && line.includes('does not fit')),
    );
    assert.match((await cluster.request({ [key]: value })).text, /memory-usage-limit: 2GiB is less than/);
    assert.equal((await cluster.request({ 'gc.batch-keys': 7 })).status, 200);
    await cluster.withTime(store.close(), 1000);
  }
});

test('saved settings: PD drops only those that conflict with its changed file', async (t) => {
  for (const path of ['/config', '/config?ttlSecond=600']) {
    const log = new MemoryLog();
    const trio = new Trio(log);
    t.after(() => trio.close());
    await trio.start([0], { 'initial-cluster': '' });
    await trio.http(0, path, 'POST', { 'low-space-ratio': 0.72 });
    await trio.http(0, '/config', 'POST', { 'max-replicas': 5 });
    await trio.stop(0);
    await trio.start([0], { 'initial-cluster': '', 'schedule.high-space-ratio': 0.75 });
    assert.partialDeepStrictEqual((await trio.http(0, '/config')).json, {
      schedule: { 'low-space-ratio': 0.8 },
      replication: { 'max-replicas': 5 },
    });
    assert.match(log.lines.join('\n'), /WARN .*"setting":"schedule.low-space-ratio"/);
  }
});
