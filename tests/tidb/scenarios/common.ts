/** What several scenarios need. */
import type { Cluster } from '../../support/cluster.ts';
import type { Tidb } from '../tidb.ts';

export const WAIT_MS = 180_000;

export async function now({ sql }: Tidb): Promise<bigint> {
  return BigInt(`${(await sql('begin', 'select @@tidb_current_ts'))[0]?.[0]}`);
}

/** Returns the checksum of a table's rows, which does not depend on its ID or its keyspace. */
export async function checksumOf({ sql }: Tidb, table: string, columns: string, ts = ''): Promise<unknown> {
  return await sql(
    `set tidb_snapshot = '${ts}'`,
    `select count(*), bit_xor(crc32(concat_ws('#', ${columns}))) from ${table}`,
  );
}

/** Returns a statement that inserts `rows` rows. `values` are expressions of `n`, which counts from 1. */
export function fill(table: string, rows: number, values: string): string {
  const numbers = `with recursive s (i) as (select 0 union all select i + 1 from s where i < 999)
    select a.i * 1000 + b.i + 1 n from s a, s b where a.i < ${Math.ceil(rows / 1000)}`;
  return `insert into ${table} select ${values} from (${numbers}) numbers where n <= ${rows}`;
}

export interface ServiceSafePoint {
  readonly service_id: string;
  /** In seconds since 1970. */
  readonly expired_at: number;
  /** Rounded to a double. */
  readonly safe_point: number;
}

/** Returns the safe points by which other programs than TiDB hold garbage collection back. */
export async function holdsOf(cluster: Cluster): Promise<ServiceSafePoint[]> {
  const all = (await cluster.ask('gc/safepoint')) as { service_gc_safe_points: ServiceSafePoint[] };
  return all.service_gc_safe_points.filter(({ service_id }) => service_id !== 'gc_worker');
}
