/**
 * Recovery never destroys what may be the only intact copy. Each round damages a directory and opens it. Unless all
 * data is served, every file that was intact must still exist, even after the loss is accepted. If the damage is undone
 * instead, all data must be back.
 */
import assert from 'node:assert/strict';
import { dirname } from 'node:path';
import { it } from 'node:test';
import { equalBytes, Prng, silentLogger, TesseraError } from '@tessera/base';
import { type Env, salvageFile } from '@tessera/env';
import { createMemoryEnv, MemoryDisk } from '@tessera/env/memory';
import { Journal } from '@tessera/pd/testing';
import { Entry, HardState } from '@tessera/proto/eraftpb';
import { DIRECTORY, engine, pdJournal, raftLog, type Subject, withEncryption } from './recovery-subjects.ts';

const SEEDS = Number(process.env['TESSERA_RECOVERY_SEEDS'] ?? 36);
const FAULTS = ['absent', 'all absent', 'truncated', 'flipped', 'bad sector', 'copied under writes'] as const;
/** These files hold no data, or are replaced by a superset of their contents. */
const REWRITTEN = /LOCK|CURRENT|manifest|EXTENT|recycled|key\.dict/i;

type Files = Map<string, Uint8Array>;

async function filesOf(disk: MemoryDisk, directory = DIRECTORY, files: Files = new Map()): Promise<Files> {
  for (const name of await disk.list(directory)) {
    const path = `${directory}/${name}`;
    if ((await disk.stat(path))?.directory) await filesOf(disk, path, files);
    else {
      // A writer may remove the file meanwhile.
      const found = await salvageFile(disk, path).catch(() => undefined);
      if (found !== undefined && name !== 'LOCK') files.set(path, found.bytes);
    }
  }
  return files;
}

async function put(disk: MemoryDisk, files: Iterable<readonly [string, Uint8Array]>): Promise<void> {
  await disk.makeDirectory(DIRECTORY);
  for (const [path, bytes] of files) {
    await disk.makeDirectory(dirname(path));
    const file = await disk.open(`${path}.new`, 'create');
    await file.write(bytes, 0).finally(() => file.close());
    await disk.rename(`${path}.new`, path);
  }
}

/** Returns the final files and data, and a copy whose files are from random points of the last few writes. */
async function build(subject: Subject, random: Prng): Promise<{ files: Files; data: string; copy: Files }> {
  const disk = new MemoryDisk();
  await put(disk, []);
  const opened = await subject({ ...createMemoryEnv({ disk }), random });
  const states: Files[] = [];
  for (let step = 1; step <= 12; step++) {
    const writing = opened.write(step, random);
    for (let ticks = random.int(0, 300); ticks > 0; ticks--) await undefined;
    if (step > 9) states.push(await filesOf(disk));
    await writing;
  }
  const data = await opened.read();
  await opened.close();
  const files = await filesOf(disk);
  states.push(files);
  const copy: Files = new Map();
  for (const path of new Set(states.flatMap((state) => [...state.keys()]))) {
    const bytes = random.pick(states).get(path);
    if (bytes !== undefined) copy.set(path, bytes);
  }
  return { files, data, copy };
}

function reported(error: unknown): undefined {
  assert.ok(error instanceof TesseraError, error as Error);
  // The key dictionary has no copy to be repaired from, so its read error is reported as it is.
  const isDictionary = error.code === 'KV:Disk:EIO' && error.message.includes('key.dict');
  assert.ok(isDictionary || /Corrupt|Crypter/.test(error.code), error);
}

/** Returns the data, or undefined if a loss is reported. */
async function start(subject: Subject, env: Env, accepts: boolean): Promise<string | undefined> {
  const opened = await subject(env).catch(reported);
  const data = await opened?.read().catch(reported);
  if (accepts) await opened?.acceptLoss?.();
  await opened?.close();
  return data;
}

/** Returns whether the damage has cost any data. */
async function round(subject: Subject, seed: number): Promise<boolean> {
  const random = new Prng(seed);
  const { files, data, copy } = await build(subject, random);
  const fault = FAULTS[seed % FAULTS.length];
  const isCopy = fault === 'copied under writes';
  const chosen = [random.pick([...files.keys()]), random.pick([...files.keys()])];
  const isHit = (path: string): boolean =>
    fault === 'all absent' ? path.slice(-4) === chosen[0]?.slice(-4) : chosen.includes(path);
  const victims = [...files].filter(([path]) => !isCopy && isHit(path));
  const intact = isCopy ? [...copy] : [...files].filter(([path]) => !isHit(path));
  const disk = new MemoryDisk();
  await put(disk, intact);
  for (const [path, bytes] of victims) {
    const at = random.int(random.chance(0.5) ? 0 : Math.max(0, bytes.length - 100), bytes.length);
    if (fault === 'truncated') await put(disk, [[path, bytes.subarray(0, at)]]);
    if (fault === 'flipped') await put(disk, [[path, bytes.with(at, (bytes[at] as number) ^ 16)]]);
    if (fault === 'bad sector') await put(disk, [[path, bytes]]).then(() => disk.badSectorsOf(path).add(at));
  }
  const what = `${fault}: ${victims.map(([path]) => path).join(' ')}`;
  const env = { ...createMemoryEnv({ disk }), random };
  const accepts = random.chance(0.3);
  await start(subject, env, accepts);
  const isLossy = (await start(subject, env, false)) !== data;
  const left = [...(await filesOf(disk)).values()];
  for (const [path, bytes] of isLossy ? intact : []) {
    assert.ok(REWRITTEN.test(path) || left.some((one) => equalBytes(one, bytes)), `${what}: ${path} is gone`);
  }
  // A copy has no undamaged state to return to.
  if (accepts || isCopy) return isLossy;
  // A manifest is put back together with the file that points to it.
  const hitsManifest = victims.some(([path]) => /manifest/i.test(path));
  const current = [...files].filter(([path]) => hitsManifest && isLossy && /CURRENT|manifest/i.test(path));
  await put(disk, [...victims, ...current]);
  const opened = await subject(env);
  assert.ok((await opened.read()) === data, `${what}: undoing the damage did not bring the data back`);
  await opened.close();
  return isLossy;
}

for (const [name, plain] of Object.entries({ engine, 'raft log': raftLog, 'PD journal': pdJournal })) {
  for (const subject of [plain, withEncryption(plain)]) {
    it(`recovery: keeps intact files, and a loss can be undone: ${name}${subject === plain ? '' : ' and key dictionary'}`, async () => {
      let losses = 0;
      for (let seed = 1; seed <= SEEDS; seed++) {
        const isLossy = await round(subject, seed).catch((cause: unknown) => {
          throw new Error(`seed ${seed}`, { cause });
        });
        if (isLossy) losses++;
      }
      assert.ok(losses > SEEDS / 3, `only ${losses} rounds lost data`);
    });
  }
}

it('recovery: raft log segments that are put back after a rebuild are kept, but not replayed', async () => {
  const random = new Prng(1);
  const segments = [...(await build(raftLog, random)).files].filter(([path]) => path.endsWith('.raftlog'));
  const disk = new MemoryDisk();
  const env = createMemoryEnv({ disk });
  await put(disk, segments.toSpliced(1, 1));
  assert.equal(await start(raftLog, env, true), undefined);
  const rebuilt = (await start(raftLog, env, false)) ?? assert.fail('the log is still corrupt');
  await put(disk, segments);
  assert.equal(await start(raftLog, env, false), rebuilt);
  assert.equal((await disk.list(`${DIRECTORY}/raft/lost+found`)).length, 2 * segments.length - 1);
});

it('recovery: PD keeps only the newest torn tails, and detects a frame that overwrote its successor', async () => {
  const disk = new MemoryDisk();
  const open = () => Journal.open(disk, `${DIRECTORY}/journal`, silentLogger);
  const path = `${DIRECTORY}/journal/0000000000000000.log`;
  for (let index = 1; index <= 20; index++) {
    const { journal } = await open();
    if (index === 1) await journal.begin(1n, new HardState());
    await journal.append(new HardState(), [Object.assign(new Entry(), { index })]);
    await journal.close();
    await put(disk, [[path, Uint8Array.of(...(await disk.readFile(path)), index)]]);
  }
  const tails = [...(await filesOf(disk, `${DIRECTORY}/lost+found`)).values()];
  assert.deepEqual(
    tails.flatMap((bytes) => [...bytes]),
    [12, 13, 14, 15, 16, 17, 18, 19],
  );
  const bytes = Buffer.from(await disk.readFile(path));
  const last = bytes.lastIndexOf('FRM2');
  await put(disk, [[path, bytes.copyWithin(last, bytes.lastIndexOf('FRM2', last - 1), last)]]);
  await assert.rejects(open(), { code: 'PD:storage:ErrJournalCorrupt' });
});
