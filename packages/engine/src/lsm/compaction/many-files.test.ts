import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { CF } from '../../kv-engine.ts';
import { wholeTable } from '../ingest.ts';
import { resolveOptions } from '../options.ts';
import { RangeTombstones } from '../table/range-tombstones.ts';
import { Table } from '../table/table.ts';
import { type PlacedFile, Version } from '../version/version.ts';
import { pickCompactions } from './compaction-picker.ts';
import { coveredTables } from './covered-ssts.ts';
import { DeadEntries } from './dead-entries.ts';

test('many SST files: the work after a flush inspects only a few of them', async () => {
  const options = resolveOptions({ directory: '/db', disk: new MemoryDisk(), tasks: microtasks });
  const inspected = new Set<number>();
  const placed = (number: number, level: number): PlacedFile => {
    const table = new Table(options.disk, `/${number}`, options.tableBytes);
    const key = `${100_000 + number}`;
    table.tombstones = new RangeTombstones();
    table.tombstones.add(key, `${key}a`, 9999);
    const sequences = { smallestSequence: number, largestSequence: number, rangeDeletions: number === 0 ? 1 : 0 };
    const file = {
      ...wholeTable(table, CF.default),
      ...sequences,
      number,
      entries: 1,
      smallest: key,
      largest: `${key}z`,
    };
    return {
      level,
      file: new Proxy(file, { get: (target, name) => inspected.add(number) && Reflect.get(target, name) }),
    };
  };
  const deadEntries = new DeadEntries(options);
  let version = Version.empty(() => assert.fail('no file is removed')).retain();
  const install = async (added: PlacedFile[]): Promise<number> => {
    inspected.clear();
    const previous = version;
    version = previous.apply({ added, removed: [] }).retain();
    previous.release();
    assert.deepEqual(await coveredTables(version), []);
    assert.equal(pickCompactions(version, options, [], 1).free[0]?.level, 5);
    assert.equal(deadEntries.pick(version, undefined, false), undefined);
    return inspected.size;
  };
  assert.equal(await install(Array.from({ length: 5000 }, (_, i) => placed(i, i % 4 === 0 ? 5 : 6))), 5000);
  assert.ok((await install([placed(10_000, 0)])) < 300);
});
