/** Drawn loads on an engine with the store's policy. `TESSERA_SPACE_SEEDS` sets the number of seeds. */
import assert from 'node:assert/strict';
import { env } from 'node:process';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { Prng, utf8 } from '@tessera/base';
import {
  dataKey,
  encodeRawValue,
  encodeWriteRecord,
  txnDataKey,
  V2_DELETED,
  versionedKey,
  WRITE_DEFAULTS,
} from '@tessera/codec';
import { CF, LsmEngine, WriteBatch } from '@tessera/engine';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { policy } from './mvcc-policy.ts';

const TABLE_BYTES = 32 * 1024;
const LOADS = ['V1', 'V1ttl', 'V2', 'transactions'] as const;
type Load = (typeof LOADS)[number];

/** An undefined value deletes the key. */
function add(
  batch: WriteBatch,
  load: Load,
  name: string,
  ts: bigint,
  value: Uint8Array | undefined,
  expiry: number,
): void {
  if (load === 'transactions') {
    const key = txnDataKey(utf8(name));
    const shortValue = value !== undefined && value.length < 256 ? value : undefined;
    const record = { ...WRITE_DEFAULTS, kind: value ? 'put' : 'delete', startTs: ts - 1n, shortValue } as const;
    if (value && !shortValue) batch.put(CF.default, versionedKey(key, ts - 1n), value);
    batch.put(CF.write, versionedKey(key, ts), encodeWriteRecord(record));
  } else if (load === 'V2') {
    const key = versionedKey(txnDataKey(utf8(`r\0\0\0${name}`)), ts);
    batch.put(CF.default, key, value ? encodeRawValue(load, value, expiry) : Uint8Array.of(V2_DELETED));
  } else if (value === undefined) batch.delete(CF.default, dataKey(utf8(name)));
  else batch.put(CF.default, dataKey(utf8(name)), encodeRawValue(load, value, load === 'V1' ? 0 : expiry));
}

class Subject {
  readonly settings = { safePoint: 0n, nowSeconds: 1 };
  engine!: LsmEngine;
  ts = 0n;

  async open(load: Load, random: Prng): Promise<void> {
    const api = load === 'transactions' ? 'V1' : load;
    this.engine = await LsmEngine.open({
      directory: '/db',
      disk: new MemoryDisk(),
      tasks: microtasks,
      memtableBytes: 1 << 20,
      blockBytes: 4096,
      tableBytes: TABLE_BYTES,
      levelBaseBytes: random.pick([2, 8, 1000]) * TABLE_BYTES,
      levelSizeFactor: 4,
      compression: random.chance(0.3) ? ['zstd'] : ['none', 'none', 'zstd'],
      versionedFamilies: [CF.write],
      blobs: { mode: api === 'V1' && random.chance(0.7) ? 'normal' : 'read-only', minBytes: 2000 },
      policy: { module: policy, settings: () => ({ ...this.settings, api }) },
    });
  }

  /** Writes classes of keys that differ in size, compressibility, order and fate. */
  async write(load: Load, random: Prng): Promise<void> {
    const isInterleaved = random.chance(0.5);
    const classes = Array.from({ length: random.int(1, 4) }, (_, id) => {
      const length = random.pick([100, 600, 3000, 20_000]);
      const count = Math.min(2000, Math.ceil(random.pick([3e5, 1e6]) / length));
      return { id, length, count, noise: random.pick([0.05, 1, 1]), step: random.pick([1, 7919]) };
    });
    const batch = new WriteBatch();
    const flush = async (): Promise<void> => {
      this.engine.write(batch);
      batch.clear();
      await this.engine.flush();
      await (random.chance(0.05) ? this.check(1) : this.engine.settle());
    };
    for (let round = 0, rounds = random.int(1, 4); round < rounds; round++) {
      for (const { id, length, count, noise, step } of classes) {
        const change = round === 0 ? 'put' : random.pick(['put', 'delete', 'delete', 'shrink', 'hot']);
        const [share, expiring] = [round === 0 ? 1 : random.pick([0.02, 0.45, 0.9, 1]), random.pick([0, 0.5, 1])];
        for (let i = 0; i < count; i++) {
          if (!random.chance(share)) continue;
          const position = (((i * step) % (change === 'hot' ? 2 : count)) / count).toFixed(6);
          const value = change === 'delete' ? undefined : new Uint8Array(change === 'shrink' ? 4 : length);
          if (value) random.fill(value.subarray(0, noise * length));
          const expiry = random.chance(expiring) ? random.int(2, 1000) : random.pick([0, 1e9]);
          this.ts += 2n;
          add(batch, load, isInterleaved ? `${position}/${id}` : `${id}/${position}`, this.ts, value, expiry);
          if (batch.sizeBytes > 4 * TABLE_BYTES) await flush();
        }
      }
      await flush();
    }
  }

  async check(times: number): Promise<void> {
    for (let i = 0; i < times; i++) {
      await this.engine.collectGarbage();
      await this.engine.settle();
      await setImmediate();
    }
  }

  get sizeBytes(): number {
    const { version } = this.engine;
    return [...version.files(), ...Array.from(version.blobs.values(), ({ file }) => file)].reduce(
      (sum, file) => sum + file.sizeBytes,
      0,
    );
  }

  /** Asserts that checks neither write nor read. */
  async assertAtRest(): Promise<void> {
    const work = (): number[] => [
      this.engine.stats().compactions,
      this.engine.stats().flushes,
      this.engine.stats().fileReads,
    ];
    const before = work();
    this.settings.nowSeconds += 1000;
    this.settings.safePoint += 1000n;
    await this.check(3);
    assert.deepEqual(work(), before);
  }
}

for (let seed = 1; seed <= Number(env['TESSERA_SPACE_SEEDS'] ?? 16); seed++) {
  const load = LOADS[seed % LOADS.length] as Load;
  test(`gc: an idle engine shrinks to 1.5 times its compacted size, and then rests (${load}, seed ${seed})`, async () => {
    const [subject, random] = [new Subject(), new Prng(seed)];
    await subject.open(load, random);
    await subject.write(load, random);
    // Estimates from before the safe point and the expiry must not be kept.
    if (random.chance(0.5)) {
      Object.assign(subject.settings, { safePoint: subject.ts / 2n, nowSeconds: 100 });
      await subject.check(2);
    }
    Object.assign(subject.settings, { safePoint: subject.ts, nowSeconds: 1000 });
    await subject.check(4);
    const { engine, sizeBytes } = subject;
    await subject.check(8);
    await subject.assertAtRest();
    engine.setBlobs({ discardableRatio: 0 });
    for (const cf of [CF.write, CF.default]) await engine.compactRange(cf);
    await engine.settle();
    assert.ok(sizeBytes <= 1.5 * subject.sizeBytes + 2 * TABLE_BYTES, `${sizeBytes} bytes for ${subject.sizeBytes}`);
    await engine.close();
  });
}

test('gc: values without a write record look like garbage, but are not compacted again and again', async () => {
  const [subject, random] = [new Subject(), new Prng(1)];
  await subject.open('transactions', random);
  const batch = new WriteBatch();
  for (let i = 0; i < 200; i++) {
    batch.put(CF.default, versionedKey(txnDataKey(utf8(`key${i}`)), 1n), random.fill(new Uint8Array(1000)));
    add(batch, 'transactions', `key${i}`, 10n, utf8('short'), 0);
  }
  subject.engine.write(batch);
  await subject.engine.flush();
  subject.settings.safePoint = 20n;
  await subject.check(4);
  assert.ok((await subject.engine.estimateGarbageBytes()) > 150_000);
  await subject.assertAtRest();
  await subject.engine.close();
});
