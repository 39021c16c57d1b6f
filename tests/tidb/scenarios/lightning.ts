/** Lightning imports unsorted files by ingestion, and BR restores a full and an incremental backup of the table. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { Process } from '../../support/process.ts';
import { PROGRAM_ENV, type Tidb } from '../tidb.ts';
import { checksumOf, now } from './common.ts';

const ROWS = 40_000;

export async function lightning(tidb: Tidb): Promise<void> {
  const { sql, br, cluster, directory } = tidb;
  const source = join(directory, 'source');
  mkdirSync(source);
  const rows = Array.from({ length: ROWS }, (_, i) => [(i * 7919) % ROWS, i % 100, `n${i}`.repeat(1 + (i % 80))]);
  writeFileSync(join(source, 'shop.items.csv'), `id,kind,note\n${rows.join('\n')}\n`);
  writeFileSync(
    join(directory, 'lightning.toml'),
    `checkpoint.enable = false
mydumper.data-source-dir = "${source}"
[tikv-importer]
backend = "local"
sorted-kv-dir = "${directory}/sorted"
region-split-size = "2MiB"
[tidb]
host = "127.0.0.1"
user = "root"
port = ${tidb.port}
status-port = ${tidb.statusPort}
pd-addr = "${cluster.pd.address}"
`,
  );
  await sql('create database shop', 'create table shop.items (id int primary key, kind int, note text, index (kind))');
  const command = [process.env['LIGHTNING_BIN'] ?? '', '--config', 'lightning.toml', '--log-file', 'lightning.log'];
  await new Process(command, { cwd: directory, env: PROGRAM_ENV }).succeeds();
  const checksum = async (): Promise<string> => {
    await sql('admin check table shop.items');
    return String(await checksumOf(tidb, 'shop.items', 'id, kind, note'));
  };
  const imported = `${ROWS},${rows.reduce((sum, row) => sum ^ crc32(row.join('#')), 0) >>> 0}`;
  assert.equal(await checksum(), imported);

  const at = (name: string): string[] => ['db', '--db', 'shop', '--storage', `local://${directory}/${name}`];
  const ts = `${await now(tidb)}`;
  await br('backup', ...at('full'), '--backupts', ts);
  await sql('update shop.items set kind = -1 where kind = 1', 'delete from shop.items where kind = 2');
  const changed = await checksum();
  await br('backup', ...at('incremental'), '--lastbackupts', ts);
  await sql('drop database shop');
  await br('restore', ...at('full'));
  assert.equal(await checksum(), imported);
  await br('restore', ...at('incremental'));
  assert.equal(await checksum(), changed);
}
