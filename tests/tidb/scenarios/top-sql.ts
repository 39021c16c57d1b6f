/** A subscriber of a store's resource metering receives the cost of TiDB's statements under their digests. */
import assert from 'node:assert/strict';
import { silentLogger, toHex } from '@tessera/base';
import { createNodeEnv } from '@tessera/env/node';
import { GrpcClient } from '@tessera/grpc';
import { ResourceMeteringPubSub, type ResourceUsageRecord } from '@tessera/proto/resource_usage_agent';
import { ResourceGroupTag } from '@tessera/proto/tipb';
import { until } from '../../support/cluster.ts';
import type { Tidb } from '../tidb.ts';
import { fill, WAIT_MS } from './common.ts';

const ROWS = 20_000;
const REPORT_WAIT_MS = 30_000;
/** TiDB's cache would serve a repeated scan without the store. */
export const METERING = {
  storeConfig: '[resource-metering]\nreport-receiver-interval = "1s"\n',
  config: '[tikv-client.copr-cache]\ncapacity-mb = 0.0\n',
};

export async function topSql({ sql, cluster }: Tidb): Promise<void> {
  const usages = new Map<string, { cpuMs: number; readKeys: number; writeKeys: number; hasPlan: boolean }>();
  const message = ({ recordOneof: record }: ResourceUsageRecord): void => {
    if (record?.kind !== 'record') return;
    const { sqlDigest = new Uint8Array(), planDigest } = ResourceGroupTag.decode(record.value.resourceGroupTag);
    const digest = toHex(sqlDigest).toLowerCase();
    const usage = usages.get(digest) ?? { cpuMs: 0, readKeys: 0, writeKeys: 0, hasPlan: false };
    usages.set(digest, usage);
    usage.hasPlan ||= (planDigest?.length ?? 0) > 0;
    for (const { cpuTimeMs, readKeys, writeKeys } of record.value.items) {
      usage.cpuMs += cpuTimeMs;
      usage.readKeys += readKeys;
      usage.writeKeys += writeKeys;
    }
  };
  /** Runs a statement, and returns its usage when the reports have reached `keys`. */
  const usageOf = async (statement: string, keys: number, kind: 'readKeys' | 'writeKeys' = 'readKeys') => {
    const digest = `${(await sql(`select tidb_encode_sql_digest("${statement}")`))[0]?.[0]}`;
    await sql(statement);
    await until(
      () => `"${statement}" is reported with ${keys} keys, not ${JSON.stringify(usages.get(digest))}`,
      REPORT_WAIT_MS,
      async () => (usages.get(digest)?.[kind] ?? 0) >= keys,
    );
    const { cpuMs, ...usage } = usages.get(digest) ?? assert.fail();
    assert.ok(cpuMs > 0, `"${statement}" has CPU time`);
    return usage;
  };
  await sql('set global tidb_enable_top_sql = on', 'create table t (id int primary key, k int, v text, index (k))');
  await sql(fill('t', ROWS, 'n, n, md5(n)'));
  // As in TiKV, a scan does not count the rows that it reads through the locks of a committed transaction.
  for (const source of ['t use index ()', 't force index (k)']) {
    const plan = async (): Promise<string> => `${await sql(`explain analyze select count(k) from ${source}`)}`;
    await until('all keys are committed', WAIT_MS, async () => (await plan()).includes(`process_keys: ${ROWS}`), 1000);
  }
  const env = createNodeEnv({ log: silentLogger });
  const client = new GrpcClient({ ...env, host: '127.0.0.1', port: cluster.stores[0]?.port ?? 0 });
  try {
    client.stream(ResourceMeteringPubSub.Subscribe, { message, end: () => {} }).send({});
    const scan = await usageOf("select count(*) from t where v like '%abc%'", ROWS);
    assert.deepEqual(scan, { readKeys: ROWS, writeKeys: 0, hasPlan: true });
    const lookup = await usageOf('select max(v) from t force index (k) where k <= 10000', 20_000);
    assert.deepEqual(lookup, { readKeys: 20_000, writeKeys: 0, hasPlan: true });
    const update = await usageOf("update t set v = 'new' where id <= 5000", 5000, 'writeKeys');
    assert.ok(update.readKeys >= 5000 && update.hasPlan, JSON.stringify(update));
  } finally {
    client.close();
  }
}
