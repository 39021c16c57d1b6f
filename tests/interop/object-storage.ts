/** Backups in a bucket of SeaweedFS, which others wrote: it checks our signatures, ranges and lists. Everything is on the loopback. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { backup, restore } from '@tessera/backup';
import { fromUtf8, silentLogger, utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { openEmbedded } from '@tessera/embedded';
import { createNodeEnv } from '@tessera/env/node';
import { type ExternalStorage, openStorage, storageOf } from '@tessera/external-storage';
import { freePort } from '../../bench/harness/server-process.ts';
import { works } from './command.ts';
import type { CaseResult, ScenarioSuite } from './suite.ts';

const BUCKET = 'backups';
const KEYS = { access: 'tessera', secret: 'a secret with + and /' };
const READY_MS = 60_000;
const PAUSE_MS = 250;
const PAIRS = 5000;

export const OBJECT_STORAGE: ScenarioSuite = {
  name: 'object-storage',
  missing: () =>
    works('weed', 'version') ? undefined : 'SeaweedFS is not installed: micromamba create -c conda-forge seaweedfs',
  prepare: async () => {},
  async run() {
    const directory = mkdtempSync(join(tmpdir(), 'tessera-interop-s3-'));
    const server = await Seaweed.start(directory);
    try {
      const results: CaseResult[] = [];
      for (const [name, work] of Object.entries(CASES)) {
        const failure = await work(directory, server).then(() => undefined, String);
        results.push(failure === undefined ? { name } : { name, failure });
      }
      return results;
    } finally {
      await server.stop();
      rmSync(directory, { recursive: true, force: true });
    }
  },
};

const env = createNodeEnv({ log: silentLogger });

const CASES: Readonly<Record<string, (directory: string, server: Seaweed) => Promise<void>>> = {
  async files(_directory, server) {
    const storage = openStorage(env, server.place('files/daily'));
    await storage.write('1/a b+c.sst', utf8('0123456789'));
    await storage.write('1/pieces', [utf8('one '), utf8('two')]);
    assert.equal(fromUtf8(await storage.read('1/a b+c.sst')), '0123456789');
    assert.equal(fromUtf8(await storage.read('1/a b+c.sst', 3, 4)), '3456');
    assert.equal(fromUtf8(await storage.read('1/a b+c.sst', 8, 100)), '89');
    assert.equal(fromUtf8(await storage.read('1/pieces')), 'one two');
    const names = (found: Awaited<ReturnType<ExternalStorage['list']>>) => found.map(({ name }) => name);
    assert.deepEqual(names(await storage.list('')), ['1/a b+c.sst', '1/pieces']);
    assert.deepEqual(names(await storage.list('1/p')), ['1/pieces']);
    await storage.remove('1/pieces');
    await storage.remove('1/pieces');
    assert.deepEqual([await storage.exists('1/a b+c.sst'), await storage.exists('1/pieces')], [true, false]);
    await assert.rejects(storage.read('1/pieces'), /not there/);
    const stranger = openStorage(env, server.place('files', 'another secret'));
    await assert.rejects(stranger.write('x', utf8('x')), /403|SignatureDoesNotMatch|Forbidden/i);
  },

  /** More files than a page of the list has, and one of several megabytes. */
  async pages(_directory, server) {
    const storage = openStorage(env, server.place('pages'));
    const names = Array.from({ length: 1100 }, (_, i) => `${String(i).padStart(4, '0')}`);
    for (let at = 0; at < names.length; at += 50) {
      await Promise.all(names.slice(at, at + 50).map((name) => storage.write(name, utf8(name))));
    }
    assert.deepEqual(
      (await storage.list('')).map(({ name }) => name),
      names,
    );
    const large = env.random.fill(new Uint8Array(20 << 20));
    await storage.write('large', large);
    assert.ok(Buffer.from(large.buffer).equals(await storage.read('large')));
  },

  async backup(directory, server) {
    const place = server.place('nightly');
    const options = { place, storage: openStorage(env, place), random: env.random };
    await using source = await openEmbedded(join(directory, 'source'));
    await using target = await openEmbedded(join(directory, 'target'));
    for (let at = 0; at < PAIRS; at += 500) {
      await source.transaction(async (txn) => {
        for (let i = at; i < at + 500; i++) await txn.put(`key-${i}`, `${i}`.repeat(i % 50 === 0 ? 300 : 3));
      });
    }
    await backup(source, options);
    const { checked } = await restore(target, options);
    assert.ok(checked);
    assert.deepEqual(await pairsOf(target), await pairsOf(source));
  },
};

async function pairsOf(db: Client): Promise<string[]> {
  const found: string[] = [];
  for await (const { key, value } of (await db.snapshot()).scan()) found.push(`${fromUtf8(key)}=${fromUtf8(value)}`);
  return found;
}

class Seaweed {
  readonly #process: ChildProcess;
  readonly #port: number;

  private constructor(process: ChildProcess, port: number) {
    this.#process = process;
    this.#port = port;
  }

  static async start(directory: string): Promise<Seaweed> {
    const access = { accessKey: KEYS.access, secretKey: KEYS.secret };
    const identity = { name: 'tessera', credentials: [access], actions: ['Admin', 'Read', 'List', 'Write'] };
    const config = join(directory, 's3.json');
    writeFileSync(config, JSON.stringify({ identities: [identity] }));
    const names = ['master', 'volume', 'filer', 's3'];
    const ports = new Map<string, number>();
    for (const name of names.flatMap((one) => [`${one}.port`, `${one}.port.grpc`])) ports.set(name, await freePort());
    const args = [
      'server',
      `-dir=${directory}`,
      '-ip=127.0.0.1',
      '-ip.bind=127.0.0.1',
      '-master.telemetry=false',
      '-volume.max=20',
      '-filer',
      '-s3',
      `-s3.config=${config}`,
      `-s3.localSocket=${join(directory, 's3.sock')}`,
      '-s3.port.iceberg=0',
      '-master.volumeSizeLimitMB=64',
      ...[...ports].map(([name, port]) => `-${name}=${port}`),
    ];
    const server = new Seaweed(spawn('weed', args, { stdio: 'ignore', cwd: directory }), ports.get('s3.port') ?? 0);
    try {
      await server.#ready();
      const master = `-master=127.0.0.1:${ports.get('master.port')}.${ports.get('master.port.grpc')}`;
      const input = `s3.bucket.create -name ${BUCKET}\n`;
      const made = spawnSync('weed', ['shell', master], { input, encoding: 'utf8', timeout: READY_MS });
      if (made.status !== 0) throw new Error(`no bucket: ${made.stdout}${made.stderr}`);
      return server;
    } catch (error) {
      await server.stop();
      throw error;
    }
  }

  async #ready(): Promise<void> {
    for (const endMs = performance.now() + READY_MS; ; ) {
      const answer = await fetch(`http://127.0.0.1:${this.#port}/healthz`).catch(() => undefined);
      if (answer?.ok === true) return;
      if (performance.now() > endMs || this.#process.exitCode !== null) throw new Error('SeaweedFS does not start');
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    }
  }

  place(prefix: string, secret = KEYS.secret): ReturnType<typeof storageOf> {
    const parameters = new URLSearchParams({
      endpoint: `http://127.0.0.1:${this.#port}`,
      'access-key': KEYS.access,
      'secret-access-key': secret,
    });
    return storageOf(`s3://${BUCKET}/${prefix}?${parameters}`);
  }

  async stop(): Promise<void> {
    if (this.#process.exitCode !== null || this.#process.signalCode !== null) return;
    const ended = once(this.#process, 'exit');
    this.#process.kill('SIGKILL');
    await ended;
  }
}
