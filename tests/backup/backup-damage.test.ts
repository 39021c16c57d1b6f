/** Missing and corrupt files in the storage of a schedule, and retention during a restore, on virtual time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  backupStatus,
  type ChainOptions,
  findScheduleFlaws,
  flushLog,
  type Place,
  resolveSchedule,
  restoreChain,
  verifyChain,
} from '@tessera/backup';
import { utf8 } from '@tessera/base';
import { PD_KEYS, physicalMsOf } from '@tessera/codec';
import { StorageError, subfolder } from '@tessera/external-storage';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import { type ModelCluster, type Open, Simulation, simulate } from './backup-model-cluster.ts';
import { DamageModel, damageFile, FILE_KINDS, runScheduleNow } from './backup-model-damage.ts';

const HOUR_MS = 3_600_000;

/** A schedule whose full backups the test triggers, over a counter. `times[n]` is a time at which the counter was n. */
class Rig {
  readonly times: bigint[] = [];
  readonly root: Place;
  readonly source: ModelCluster;
  readonly #simulation: Simulation;
  readonly #open: Open;

  constructor(simulation: Simulation, open: Open, source: ModelCluster) {
    this.#simulation = simulation;
    this.#open = open;
    this.source = source;
    this.root = simulation.newLocation('schedule');
  }

  /** The history is: full backup, 0, 1, 2, full backup, 3, 4. Each value is in a log file of its own. */
  static async create(simulation: Simulation, open: Open): Promise<Rig> {
    const rig = new Rig(simulation, open, await open('V1', {}, 1));
    await rig.source.client().transaction((txn) => txn.put('other', 'value'));
    for (let n = 0; n < 5; n++) {
      if (n % 3 === 0) await rig.fullBackup();
      await rig.increment();
    }
    return rig;
  }

  async increment(): Promise<void> {
    const client = this.source.client();
    await client.transaction((txn) => txn.put('n', `${this.times.length}`));
    await this.#simulation.sleep(10);
    this.times.push(await client.pd.getTimestamp());
    await this.#simulation.sleep(10);
    await flushLog(client);
  }

  run(everyMs = HOUR_MS, keepMs = HOUR_MS): Promise<void> {
    return runScheduleNow(this.#simulation, this.source, { ...this.root, everyMs, keepMs });
  }

  async fullBackup(keepMs = HOUR_MS): Promise<void> {
    await this.#simulation.sleep(30_000);
    await this.run(25_000, keepMs);
    await this.run(HOUR_MS, keepMs);
  }

  /** Adds the files of a long retention: old data and metadata of the log, and SST files of the first full backup. */
  async addOldFiles(countEach: number): Promise<void> {
    const { storage } = this.root;
    const folderOf = async (prefix: string) => (await storage.list(prefix))[0]?.name.split('/')[0];
    const [log, full] = [await folderOf('log-'), await folderOf('full-')];
    for (let i = 0; i < countEach; i++) {
      for (const name of [
        `${log}/v1/20000101/00/1/${i}-a.log`,
        `${log}/v1/backupmeta/00${i}.old`,
        `${full}/1/${i}.sst`,
      ])
        await storage.write(name, Uint8Array.of(1));
    }
  }

  async files(kind: keyof typeof FILE_KINDS): Promise<string[]> {
    return (await this.root.storage.list('')).map(({ name }) => name).filter((name) => FILE_KINDS[kind].test(name));
  }

  /** Returns the values of the counter that can be restored. */
  async restorable(): Promise<number[]> {
    const found: number[] = [];
    let target: ModelCluster | undefined;
    for (const [n, to] of this.times.entries()) {
      target ??= await this.#open('V1');
      try {
        await restoreChain(target.client(), await resolveSchedule({ backups: [this.root], to }));
      } catch (error) {
        assert.match(Object(error).code, /^Backup:(Damaged|Refused)$/);
        continue;
      }
      assert.equal((await target.scan(0, false)).get('n'), `${n}`);
      found.push(n);
      await target.close();
      target = undefined;
    }
    return found;
  }

  /** Returns the values of the counter that the status promises. */
  async promised(): Promise<number[]> {
    const { intervals } = await backupStatus(this.source.client());
    const isPromised = (ms: number): boolean => intervals.some(({ fromMs, toMs }) => fromMs <= ms && ms <= toMs);
    return this.times.flatMap((ts, n) => (isPromised(physicalMsOf(ts)) ? [n] : []));
  }

  async failures(): Promise<string> {
    return (await backupStatus(this.source.client())).failures.map(({ message }) => message).join();
  }
}

const CASES = [
  { kind: 'log metadata', index: 1, restorable: [0, 3, 4], heals: false },
  { kind: 'log data', index: 4, restorable: [0, 1, 2, 3], heals: true },
  { kind: 'SST file', index: -1, restorable: [0, 1, 2, 3, 4], heals: true },
  { kind: 'manifest', index: 0, restorable: [3, 4], heals: false },
  { kind: 'manifest', index: 1, restorable: [0, 1, 2, 3, 4], heals: false },
] as const;

for (const { kind, index } of CASES) {
  test(`backup damage: ${kind} ${index} that cannot be read is not corrupt, and no backup is discarded for it`, () =>
    simulate(async (simulation, open) => {
      const rig = await Rig.create(simulation, open);
      const name = (await rig.files(kind)).at(index) as string;
      const { storage } = rig.root;
      const failure = new StorageError('Io', `${name} cannot be read`);
      const read: typeof storage.read = (file, ...range) =>
        file === name ? Promise.reject(failure) : storage.read(file, ...range);
      const failing = { ...subfolder(rig.root, '.').storage, url: storage.url, read };
      Object.assign(failing, { list: storage.list.bind(storage), exists: storage.exists.bind(storage) });
      await assert.rejects(findScheduleFlaws({ ...rig.root, storage: failing }), failure);

      // A manifest that has been read before is cached until it changes.
      await storage.write(name, await storage.read(name));
      simulation.isUnreadable = (path) => path.endsWith(name);
      const manifests = await rig.files('manifest');
      for (let run = 0; run < 2; run++) {
        await assert.rejects(rig.run(HOUR_MS, kind === 'SST file' ? 1000 : HOUR_MS), /cannot be read/);
        assert.doesNotMatch(await rig.failures(), /corrupt/);
        assert.deepEqual(await rig.files('manifest'), manifests);
      }
      simulation.isUnreadable = () => false;
      await rig.run();
      assert.equal(await rig.failures(), '');
      assert.deepEqual(await rig.promised(), [0, 1, 2, 3, 4]);
    }));
}

for (const { kind, index, restorable, heals } of CASES) {
  test(`backup damage: ${kind} ${index} matters only to the restores that need it, and the schedule reports it`, () =>
    simulate(async (simulation, open) => {
      const rig = await Rig.create(simulation, open);
      const name = (await rig.files(kind)).at(index) as string;
      const bytes = await rig.root.storage.read(name);
      for (const how of ['flip', 'truncate', 'remove'] as const) {
        await damageFile(rig.root, name, how);
        assert.deepEqual(await rig.restorable(), restorable, how);
        await rig.root.storage.write(name, bytes);
      }
      await damageFile(rig.root, name, 'flip');
      const { flaws } = await verifyChain(await resolveSchedule({ backups: [rig.root] }));
      assert.equal(flaws.length, restorable.at(-1) === 4 ? 0 : 1);
      await rig.run();
      assert.match(await rig.failures(), new RegExp(name.replace('/backupmeta$', '').slice(0, 24)));
      assert.deepEqual(await rig.promised(), restorable);
      assert.equal((await rig.files('manifest')).length, heals ? 3 : 2);
      await rig.increment();
      assert.deepEqual(await rig.promised(), [...restorable, 5]);

      await rig.root.storage.write(name, bytes);
      await rig.run();
      assert.equal(await rig.failures(), '', 'a repair is noticed');
      await damageFile(rig.root, name, 'flip');
      for (let i = 0; i < 2; i++) await rig.fullBackup(1000);
      assert.equal(await rig.failures(), '', 'retention removes the file');
      assert.equal(await rig.root.storage.exists(name), false);
    }));
}

/** Replaces the files under a prefix with those that it has now, when the result is called. */
async function copyOf({ storage }: Place, prefix: string): Promise<() => Promise<void>> {
  const files = await Promise.all(
    (await storage.list(prefix)).map(async ({ name }) => [name, await storage.read(name)] as const),
  );
  return async () => {
    for (const { name } of await storage.list(prefix)) await storage.remove(name);
    for (const [name, bytes] of files) await storage.write(name, bytes);
  };
}

const lastOf = (kind: keyof typeof FILE_KINDS, how: 'flip' | 'remove') => async (rig: Rig) =>
  await damageFile(rig.root, (await rig.files(kind)).at(-1) as string, how);
/** `putBack` restores the folder of the log as it was two values earlier. */
const LOSSES: Record<string, (rig: Rig, putBack: () => Promise<void>) => Promise<void>> = {
  'a lost log file': lastOf('log data', 'remove'),
  'a corrupt log file': lastOf('log data', 'flip'),
  'a lost metadata file': lastOf('log metadata', 'remove'),
  'a corrupt metadata file': lastOf('log metadata', 'flip'),
  'a corrupt SST file': lastOf('SST file', 'flip'),
  'a lost manifest': lastOf('manifest', 'remove'),
  'a lost manifest of the log': async ({ root }) => {
    for (const { name } of await root.storage.list('log-'))
      if (name.endsWith('/backupmeta')) await root.storage.remove(name);
  },
  'a log folder that was put back': (_, putBack) => putBack(),
};

for (const [what, lose] of Object.entries(LOSSES)) {
  test(`backup damage: ${what} fails the status as soon as the comparison encounters it`, () =>
    simulate(async (simulation, open) => {
      const rig = await Rig.create(simulation, open);
      // With more than one page of files, a comparison makes no complete listing.
      await rig.addOldFiles(350);
      await rig.run();
      const putBack = await copyOf(rig.root, 'log-');
      for (let i = 0; i < 2; i++) await rig.increment();
      await simulation.sleep(30_000);
      assert.equal(await rig.failures(), '');
      await lose(rig, putBack);
      await flushLog(rig.source.client());
      await simulation.sleep(40_000);
      assert.notEqual(await rig.failures(), '');
      const [promised, restorable] = [await rig.promised(), await rig.restorable()];
      assert.deepEqual(
        promised.filter((n) => !restorable.includes(n)),
        [],
      );
    }));
}

const removeFulls = async ({ root }: Rig): Promise<void> => {
  for (const { name } of await root.storage.list('full-')) await root.storage.remove(name);
};

/** Overdraws the comparison's read budget for hours. */
async function pauseComparison(simulation: Simulation, rig: Rig): Promise<void> {
  const { pd } = rig.source.client();
  await simulation.sleep(30_000);
  const { progress } = await backupStatus(rig.source.client());
  const value = utf8(JSON.stringify({ ...progress, reads: { ...progress?.reads, comparison: -1e7 } }));
  await pd.call(MetaStorage.Put, { key: utf8(PD_KEYS.backupProgress), value });
}

for (const [what, lose] of Object.entries({
  ...Object.fromEntries(Object.entries(LOSSES).filter(([name]) => /lost m|put back/.test(name))),
  'a lost SST file': lastOf('SST file', 'remove'),
  'the loss of all full backups': removeFulls,
})) {
  test(`backup damage: ${what} fails the status while the comparison waits for its budget`, () =>
    simulate(async (simulation, open) => {
      const rig = await Rig.create(simulation, open);
      await pauseComparison(simulation, rig);
      const status = () => backupStatus(rig.source.client());
      const before = await status();
      const putBack = await copyOf(rig.root, 'log-');
      for (let i = 0; i < 2; i++) await rig.increment();
      await simulation.sleep(150_000);
      const after = await status();
      assert.deepEqual(
        [after.failures, after.verifiedMs, after.reads?.bytes],
        [[], before.verifiedMs, before.reads?.bytes],
      );
      assert.ok(Number(after.reads?.requests) - Number(before.reads?.requests) <= 12);
      await (lose as (typeof LOSSES)[string])(rig, putBack);
      await simulation.sleep(90_000);
      assert.notEqual(await rig.failures(), '');
      assert.ok(Number(after.progress?.checkedMs) > Number(before.progress?.checkedMs));
    }));
}

test('backup damage: times that were lost with their full backup are reported, and their proof is dropped', () =>
  simulate(async (simulation, open) => {
    const rig = await Rig.create(simulation, open);
    await pauseComparison(simulation, rig);
    const { verifiedMs } = await backupStatus(rig.source.client());
    assert.ok(verifiedMs);
    await removeFulls(rig);
    await rig.run();
    assert.notEqual((await backupStatus(rig.source.client())).verifiedMs, verifiedMs);
    assert.match(await rig.failures(), /A full backup has vanished/);
    await rig.run();
    assert.equal(await rig.failures(), '');
  }));

test('backup damage: a comparison makes no more requests if more backups are kept', () =>
  simulate(async (simulation, open) => {
    const rig = await Rig.create(simulation, open);
    const requestsOfPass = async (): Promise<number> => {
      await simulation.sleep(60_000);
      const before = await backupStatus(rig.source.client());
      await flushLog(rig.source.client());
      for (;;) {
        await simulation.sleep(1000);
        const { verifiedMs, reads } = await backupStatus(rig.source.client());
        if (verifiedMs !== before.verifiedMs) return Number(reads?.requests) - Number(before.reads?.requests);
      }
    };
    await rig.fullBackup();
    const few = await requestsOfPass();
    for (let i = 0; i < 8; i++) await (i % 4 === 3 ? rig.fullBackup() : rig.increment());
    assert.ok(few > 0);
    assert.equal(await requestsOfPass(), few);
    await rig.addOldFiles(1000);
    await rig.run();
    assert.equal(await requestsOfPass(), few - 1, 'it has no complete listing');
  }));

test('backup retention: runs between complete listings see new files, and remove all of an expired backup', () =>
  simulate(async (simulation, open) => {
    const rig = await Rig.create(simulation, open);
    await rig.addOldFiles(350);
    await rig.run(60_000, 150_000);
    const [first] = await rig.files('manifest');
    const folder = first?.replace('backupmeta', '') as string;
    await rig.root.storage.write(`${folder}restore/1`, Uint8Array.of(1));
    for (let i = 0; i < 4; i++) await rig.increment().then(() => simulation.sleep(65_000));
    assert.deepEqual([await rig.failures(), await rig.root.storage.list(folder)], ['', []]);
    assert.deepEqual(await rig.promised(), await rig.restorable());
    assert.ok((await rig.promised()).includes(8));
  }));

test('backup damage: a lost range deletion is noticed even if the link to it is lost too', () =>
  simulate(async (simulation, open) => {
    const rig = await Rig.create(simulation, open);
    const before = await rig.files('log metadata');
    await rig.source.client().deleteRange('n', 'o');
    const { checkpoint: to } = await flushLog(rig.source.client());
    await rig.increment();
    for (const name of await rig.files('log metadata')) if (!before.includes(name)) await rig.root.storage.remove(name);
    await assert.rejects(verifyChain(await resolveSchedule({ backups: [rig.root], to })), /is missing/);
  }));

test('backup damage: the loss of the last metadata file is noticed even if the link to it is lost too', () =>
  simulate(async (simulation, open) => {
    const rig = await Rig.create(simulation, open);
    await rig.source.close();
    for (const name of await rig.files('log link')) await rig.root.storage.remove(name);
    assert.deepEqual(await rig.restorable(), [0, 1, 2, 3, 4]);
    await rig.root.storage.remove((await rig.files('log metadata')).at(-1) as string);
    assert.deepEqual(await rig.restorable(), [0, 1, 2, 3]);
  }));

test('backup damage: a check of a whole schedule names every file, also those that the latest time does not need', () =>
  simulate(async (simulation, open) => {
    const rig = await Rig.create(simulation, open);
    const [data, sst] = [(await rig.files('log data'))[0] as string, (await rig.files('SST file'))[0] as string];
    assert.deepEqual(await findScheduleFlaws(rig.root), []);
    await damageFile(rig.root, data, 'remove');
    await damageFile(rig.root, sst, 'flip');
    assert.deepEqual(
      (await findScheduleFlaws(rig.root)).map(({ name }) => name),
      [data, sst],
    );
  }));

test('backup damage: the end of a log survives any damage to one of its checkpoint files', () =>
  simulate(async (simulation, open) => {
    const rig = await Rig.create(simulation, open);
    await rig.source.close();
    const end = async (): Promise<unknown> =>
      (await resolveSchedule<ChainOptions>({ backups: [rig.root] })).log?.manifest?.checkpoint;
    const expected = await end();
    assert.ok(expected);
    const files = (await rig.root.storage.list('log-')).filter(({ name }) => /_checkpoint\/[1-9]/.test(name));
    assert.equal(files.length, 2);
    for (const { name } of files) {
      const bytes = await rig.root.storage.read(name);
      for (const how of ['flip', 'truncate', 'remove'] as const) {
        for (let at = 0; at < bytes.length; at++) {
          await damageFile(rig.root, name, how, at / bytes.length);
          assert.equal(await end(), expected, `${how} ${name} at ${at}`);
          await rig.root.storage.write(name, bytes);
        }
      }
    }
  }));

for (const isReadOnly of [false, true]) {
  test(`backup retention: a restore ${isReadOnly ? 'without write access fails clearly' : 'keeps its files'}`, () =>
    simulate(async (simulation, open) => {
      const rig = await Rig.create(simulation, open);
      const target = await open('V1');
      const { storage } = rig.root;
      const deny = (): Promise<void> => Promise.reject(new StorageError('Io', 'read-only'));
      let expiring: Promise<void> | undefined;
      const slow: Place['storage'] = {
        kind: storage.kind,
        url: storage.url,
        exists: (name) => storage.exists(name),
        list: (prefix) => storage.list(prefix),
        write: isReadOnly ? deny : (name, bytes) => storage.write(name, bytes),
        remove: isReadOnly ? deny : (name) => storage.remove(name),
        read: async (name, offset, length) => {
          if (name.endsWith('.sst')) expiring ??= rig.fullBackup(1000);
          await expiring;
          return await storage.read(name, offset, length);
        },
      };
      const chain = await resolveSchedule({ backups: [{ ...rig.root, storage: slow }], to: rig.times[1] });
      if (isReadOnly) return await assert.rejects(restoreChain(target.client(), chain), /retention has removed/);
      await restoreChain(target.client(), chain);
      assert.equal((await target.scan(0, false)).get('n'), '1');
      assert.deepEqual(await rig.promised(), []);
      await rig.run(HOUR_MS, 1000);
      assert.equal((await rig.files('manifest')).length, 1);
    }));
}

test('backup damage: random damage never yields a state that the source did not have', async () => {
  for (const seed of [1, 2, 3]) await new DamageModel(new Simulation(seed), 1, () => {}).run();
});
