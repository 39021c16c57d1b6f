import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { test } from 'node:test';
import { concatBytes, Prng, utf8 } from '@tessera/base';
import { composeTimestamp } from '@tessera/codec';
import { dataFileName, flushName, headName, LATE_FLUSH } from '@tessera/codec/log-layout';
import { createMemoryEnv } from '@tessera/env/memory';
import { type ExternalStorage, openStorage, storageOf, writeLogCheckpoint } from '@tessera/external-storage';
import { BackupMeta, FileType, Metadata } from '@tessera/proto/backup';
import { LogChain, LogRangeDeletions, LogTables } from '@tessera/proto/tesserapb';
import { flawsWithin, type LogManifest, readLog } from './log-manifest.ts';
import { extentsIn, type FlushParts, readParts, spanOf } from './log-span.ts';
import { truncateLog } from './truncate-log.ts';

const MINUTES = 900;
const at = (minute: number): bigint => composeTimestamp(1.8e12 + minute * 60_000, 0);

/** Two stores write changes, long transactions, late catch-ups, ingestions and range deletions. A third has TiKV's old names. */
async function drawLog(prng: Prng): Promise<ExternalStorage> {
  const storage = openStorage(createMemoryEnv(), storageOf('/log'));
  await storage.write('backupmeta', BackupMeta.encode({ clusterId: 1n, startVersion: at(0), rawRanges: [{}] }));
  await writeLogCheckpoint(storage, 1, at(MINUTES));
  for (const storeId of [1n, 2n, 3n]) {
    let previous = '';
    for (let minute = 1; minute < MINUTES; minute += storeId === 3n ? 300 : prng.int(1, 40)) {
      const kind = prng.pick(['default', 'default', 'write', 'write', 'write', 'ingestion', 'deletion'] as const);
      const age = (): number => (prng.chance(0.1) ? prng.int(1, 300) : 1);
      const first = minute - age();
      const [flushTs, minTs] = [at(minute) + storeId, at(first)];
      const maxTs = kind === 'ingestion' ? flushTs : at(prng.int(0, minute - first) + first);
      const flush = { storeId, flushTs, minTs, maxTs, minStartTs: kind === 'write' ? at(first - age()) : minTs };
      const path = dataFileName(flush, `${minute}`);
      const info = {
        cf: kind === 'default' ? kind : 'write',
        type: FileType.Put,
        minTs,
        maxTs,
        minBeginTsInDefaultCf: flush.minStartTs,
      };
      const body =
        kind === 'deletion'
          ? LogRangeDeletions.encode({ deletions: [{ ts: minTs, endTs: maxTs }] })
          : concatBytes(
              Metadata.encode({ fileGroups: [{ path, dataFilesInfo: [info] }] }),
              LogTables.encode({ ingestedTs: kind === 'ingestion' ? flushTs : 0n }),
            );
      if (kind !== 'deletion') await storage.write(path, utf8('data'));
      if (storeId === 3n) {
        await storage.write(`v1/backupmeta/${minTs}-${minute}.meta`, body);
        continue;
      }
      const name = flushName(flush, false);
      await storage.write(
        name,
        concatBytes(body, LogChain.encode({ previous, checksum: hash('sha256', body, 'buffer') })),
      );
      await storage.write(headName({ kind: 'store', storeId }), utf8(name));
      if (kind !== 'ingestion' && minTs + LATE_FLUSH < flushTs)
        await storage.write(headName({ kind: 'flush', flush: name }), utf8(name));
      previous = name;
    }
  }
  return storage;
}

function needsOf(log: LogManifest, from: bigint, to: bigint) {
  const span = spanOf(log, from, to);
  return {
    files: extentsIn(span).map(({ name }) => name),
    valuesFrom: span.valuesFrom,
    deletions: span.deletions.filter(({ endTs }) => endTs > from).map(({ ts }) => ts),
  };
}

test('log metadata: a period has all that the whole log has for it, notices a loss, and survives truncation', async () => {
  let unread = 0;
  for (let seed = 1; seed <= 12; seed++) {
    const prng = new Prng(seed);
    const storage = await drawLog(prng);
    const whole = await readLog(storage);
    for (let minute = prng.int(1, 200); minute < MINUTES - 100; minute += prng.int(100, 300)) {
      const [from, to] = [at(minute), at(minute + prng.int(1, 100))];
      const period = { kind: 'period', from, to } as const;
      const expected = needsOf(whole, from, to);
      if (prng.chance(0.5)) await truncateLog(storage, from);
      const log = await readLog(storage, period);
      unread += log.unread.length;
      assert.deepEqual([needsOf(log, from, to), log.flaws], [expected, []], `seed ${seed}`);
      const uncached = spanOf(
        { flushes: log.flushes.map((flush) => ({ ...flush, cachedParts: undefined })) },
        from,
        to,
      );
      const needed: FlushParts[] = [];
      for await (const one of readParts(storage, uncached)) needed.push(one);
      assert.deepEqual(
        needed.flatMap(({ parts }) => parts.map(({ name }) => name)),
        expected.files,
      );

      // Files that end before the truncation are missed only by the check of the values.
      const losable = needed.filter(
        ({ flush, parts }) => flush.hasChecksum && parts.some(({ info }) => info.maxTs > from),
      );
      if (losable.length === 0) continue;
      const { name, files } = prng.pick(losable).flush;
      const lost = new Map<string, Uint8Array>();
      for (const file of [name, ...files.map(({ path }) => path)].slice(0, prng.int(1, 3))) {
        lost.set(file, await storage.read(file));
        await storage.remove(file);
      }
      const damaged = await readLog(storage, period);
      assert.deepEqual(
        flawsWithin(damaged, spanOf(damaged, from, to), to).map((flaw) => flaw.name),
        [name],
        `seed ${seed}`,
      );
      for (const [file, bytes] of lost) await storage.write(file, bytes);
    }
    const { flushes } = await readLog(storage);
    const stored = (await storage.list('v1/2')).map(({ name }) => name);
    assert.deepEqual(
      stored,
      flushes.flatMap(({ files }) => files.map(({ path }) => path)).sort(),
      'no file is left over',
    );
  }
  assert.ok(unread > 500);
});
