import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, utimesSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { composeTimestamp, physicalMsOf } from '@tessera/codec';
import { writeLogCheckpoint } from '@tessera/external-storage';
import { BackupMeta } from '@tessera/proto/backup';
import { terminal } from '../../common/terminal.ts';
import { openStorageUrl } from '../backup-storage.ts';
import { parseLogTime } from './log-time.ts';

const [NOW_MS, HOUR_MS] = [1_800_000_000_000, 3_600_000];

test('restore: a duration counts from the clock of the cluster that wrote the log', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-log-time-'));
  t.after(() => rmSync(directory, { recursive: true }));
  t.mock.method(Date, 'now', () => NOW_MS);
  t.mock.method(terminal, 'err', () => {});
  const log = await openStorageUrl(directory, {}, 'none');
  await log.storage.write('backupmeta', BackupMeta.encode({ clusterId: 1n, startVersion: 1n }));
  // The cluster has written its last checkpoint five hours ago. A negative lead looks like a later copy of the log.
  for (const leadMs of [HOUR_MS, 0, -HOUR_MS]) {
    const writtenMs = NOW_MS - 5 * HOUR_MS;
    await writeLogCheckpoint(log.storage, 1, composeTimestamp(writtenMs + leadMs, 0));
    utimesSync(join(directory, 'v1/global_checkpoint/1.ts'), 0, (writtenMs - 0.5) / 1000);
    assert.equal(physicalMsOf(await parseLogTime('--to', '6h', log)), NOW_MS + Math.max(0, leadMs) - 6 * HOUR_MS);
  }
});
