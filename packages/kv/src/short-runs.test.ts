/** Programs that run briefly and end in any way lose nothing, and leave a directory of bounded size. */
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { Prng } from '@tessera/base';
import { type Disk, DiskError, type DiskFile, DiskLayer, type OpenMode } from '@tessera/env';
import { createMemoryEnv, ManualClock, MemoryDisk, withTime } from '@tessera/env/memory';
import { scopeOf } from './database.ts';
import { type Database, type OpenOptions, open } from './index.ts';

const HOUR_MS = 3_600_000;
/** With `SHORT_RUNS=1000`, that many runs are drawn, and a process is killed at every sync instead of a sample. */
const RUNS = Number(process.env['SHORT_RUNS'] ?? 12);
const IS_THOROUGH = RUNS > 12;

// Virtual time must not race with imports, so the servers are loaded on real time first.
before(async () => (await open(':memory:', { keyspace: 'warm' })).close());

/** One process's access to the disk. After its death it changes nothing, and its unsynced writes stay in the page cache. */
class ProcessDisk extends DiskLayer {
  syncs = 0;
  /** The process is killed just before the sync with this number. */
  fatalSync = Infinity;
  isDead = false;

  #unlessDead<T>(operation: () => Promise<T>): Promise<T> {
    return this.isDead ? Promise.reject(new DiskError('write', '/data', 'EIO')) : operation();
  }

  #sync(operation: () => Promise<void>): Promise<void> {
    if (++this.syncs >= this.fatalSync) this.isDead = true;
    return this.#unlessDead(operation);
  }

  async open(path: string, mode: OpenMode): Promise<DiskFile> {
    const file = await this.#unlessDead(() => this.below.open(path, mode));
    const { write, truncate, sync } = file;
    file.write = (bytes, position) => this.#unlessDead(() => write.call(file, bytes, position));
    file.truncate = (sizeBytes) => this.#unlessDead(() => truncate.call(file, sizeBytes));
    file.sync = () => this.#sync(() => sync.call(file));
    return file;
  }

  override syncDirectory(path: string): Promise<void> {
    return this.#sync(() => super.syncDirectory(path));
  }

  override makeDirectory(path: string): Promise<void> {
    return this.#unlessDead(() => super.makeDirectory(path));
  }

  override remove(path: string): Promise<void> {
    return this.#unlessDead(() => super.remove(path));
  }

  override rename(from: string, to: string): Promise<void> {
    return this.#unlessDead(() => super.rename(from, to));
  }

  override async lock(): ReturnType<Disk['lock']> {
    return { release: async () => {} };
  }
}

/** A number kills the process just before that sync, or lets it close if it has fewer. */
type Ending = 'close' | 'exit' | number;

class Machine {
  disk = new MemoryDisk();
  wallMs = new ManualClock().wallMs();
  readonly #model = new Map<number, unknown>();
  /** A write that was not acknowledged. Once a reader has seen its outcome, that must last. */
  #pending: { key: number; value: unknown } | undefined;
  #lastTs = 0n;
  #runs = 0;

  /** Returns the number of syncs. */
  async run(ending: Ending, work: (db: Database) => Promise<unknown>, options?: OpenOptions): Promise<number> {
    const [clock, disk] = [new ManualClock(this.wallMs), new ProcessDisk(this.disk)];
    if (typeof ending === 'number') disk.fatalSync = ending;
    const env = { ...createMemoryEnv({ clock, seed: ++this.#runs }), disk };
    const errors: unknown[] = [];
    const program = async (): Promise<void> => {
      const onError = (error: unknown): void => void (disk.isDead || errors.push(error));
      await using db = await open('/data', { env, onError, ...options });
      await work(db);
      if (ending === 'exit') disk.isDead = true;
    };
    const ended = program().catch((error: unknown) => {
      if (!disk.isDead || error instanceof assert.AssertionError) throw error;
    });
    // The dead process must still let go of this one, which may take it a few timeouts.
    const advance = (ms: number): void => {
      assert.ok(clock.monotonicMs() < 120_000, `the run with the ending ${ending} hangs`);
      clock.advance(disk.isDead ? 1000 : ms);
    };
    await withTime({ advance } as ManualClock, ended, 1);
    assert.deepEqual(errors, []);
    return disk.syncs;
  }

  async check(db: Database): Promise<void> {
    const { ts } = await scopeOf(db).context.client.snapshot();
    assert.ok(ts > this.#lastTs, 'a timestamp was repeated');
    this.#lastTs = ts;
    const found = new Map((await db.list().toArray()).map(({ key, value }) => [key[0], value]));
    const pending = this.#pending;
    if (pending !== undefined && found.get(pending.key) === pending.value) this.#model.set(pending.key, pending.value);
    this.#pending = undefined;
    assert.deepEqual(found, this.#model);
  }

  write(ending: Ending, key: number, sizeBytes = 0): Promise<number> {
    return this.run(ending, async (db) => {
      await this.check(db);
      const value = String(this.#runs).padEnd(sizeBytes);
      this.#pending = { key, value };
      await db.set([key], value);
      this.#model.set(key, value);
    });
  }

  losePower(): void {
    this.disk = this.disk.afterCrash();
  }

  async fileSizes(path = '/data'): Promise<number[]> {
    const stat = await this.disk.stat(path);
    if (stat?.directory !== true) return [stat?.sizeBytes ?? 0];
    return (await Promise.all((await this.disk.list(path)).map((name) => this.fileSizes(`${path}/${name}`)))).flat();
  }
}

/** A value of this size makes the database flush when it closes. */
const FLUSHED_BYTES = 10_000;

test('short runs: a run that writes once needs at most eight syncs, and now and then a flush', async () => {
  const machine = new Machine();
  await machine.write('close', 0);
  const syncs = [await machine.write('close', 1), await machine.write('close', 2)];
  assert.ok(Math.max(...syncs) <= 8, `${syncs}`);
  const writeMany = async (db: Database): Promise<void> => {
    for (let i = 0; i < 30; i++) await db.set('key', i);
  };
  assert.ok((await machine.run('close', writeMany)) > 30 + 12);
});

test('short runs: a start after a kill at any sync relies on nothing that a power loss can undo', async () => {
  const machine = new Machine();
  await machine.write('close', 0);
  for (let sync = 1; sync <= 20; sync += IS_THOROUGH ? 1 : 5) {
    await machine.write(sync, sync, FLUSHED_BYTES);
    await machine.write('exit', 0);
    machine.losePower();
  }
  await machine.write('close', 0);
});

test('short runs: a kill during the creation of the directories does not endanger later writes', async () => {
  for (let sync = 2; sync <= 44; sync += IS_THOROUGH ? 1 : 22) {
    const machine = new Machine();
    await machine.write(sync, 1);
    await machine.write('exit', 2);
    machine.losePower();
    await machine.write('exit', 3);
  }
});

test('short runs: drawn keys, pauses and endings keep the data and at most forty files', async () => {
  const random = new Prng(1);
  const draw = <T>(...choices: T[]): T => choices[random.u32() % choices.length] as T;
  const machine = new Machine();
  for (let run = 0; run < RUNS; run++) {
    machine.wallMs += draw(0, 1000, HOUR_MS);
    const ending = draw<Ending>('close', 'close', 'exit', 1 + (random.u32() % 30));
    await machine.write(ending, draw(0, run, -run, random.u32() % 100), draw(0, FLUSHED_BYTES));
    if (draw(true, false, false)) machine.losePower();
    const { length } = await machine.fileSizes();
    assert.ok(length <= 40, `${length} files after run ${run}`);
  }
});

test('short runs: programs that never close reclaim expired entries', async () => {
  const machine = new Machine();
  const random = new Prng(1);
  await machine.run('close', async (db) => {
    for (let key = 0; key < 12; key++) await db.set([key], random.fill(new Uint8Array(500_000)), { ttlMs: 60_000 });
  });
  for (let run = 0; run < 3; run++) {
    machine.wallMs += HOUR_MS;
    await machine.run('exit', (db) => machine.check(db));
  }
  const sizeBytes = (await machine.fileSizes()).reduce((sum, bytes) => sum + bytes);
  assert.ok(sizeBytes < 3_000_000, `${sizeBytes} bytes`);
});

test('short runs: a switch of the API version sees the writes that are only in the raft log', async () => {
  const machine = new Machine();
  for (let run = 0; run < 3; run++) await machine.run('close', async () => {});
  const empty = machine.disk.afterCrash();
  await machine.write('close', 1);
  await assert.rejects(
    machine.run('close', async () => {}, { keyspace: 'app' }),
    /found/,
  );
  machine.disk = empty;
  await machine.run('close', (db) => db.set('key', 1), { keyspace: 'app' });
});

test("open: a denial by Node's permission model is explained", async () => {
  const deny = (operation: string, path: string): void => {
    if (operation === 'sync directory') throw new DiskError(operation, path, 'ERR_ACCESS_DENIED');
  };
  await assert.rejects(
    open('/data', { env: createMemoryEnv({ disk: new MemoryDisk({ before: deny }) }) }),
    /fsync.*--permission/,
  );
});
