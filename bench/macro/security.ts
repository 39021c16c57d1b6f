/**
 * `npm run bench -- security [ROW...]`: a cluster with mutual TLS, users and encryption at rest, compared with a cluster
 * without them. The rows are those of `deployment`, for a user who may write all keys. In the rows `NAME-prefix`, the user
 * may write only the prefix of the records, so the stores also check keys, and confirm the timestamps of reads with PD.
 *
 * CPU time covers the stores and PD. The goal is 1.25 times the CPU time of the plain cluster, which is a ratio of 0.8.
 */
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { toHex, utf8 } from '@tessera/base';
import { type Client, connect } from '@tessera/client';
import { TestAuthority } from '../../tests/support/certificates.ts';
import type { Cluster } from '../../tests/support/cluster.ts';
import { typeScriptCallers } from '../harness/callers.ts';
import {
  alternate,
  measure,
  SMALL,
  selectWorkloads,
  startLoaded,
  temporaryDirectory,
} from '../harness/loaded-cluster.ts';
import { type Row, row } from '../harness/row.ts';

const CALLERS = 64;
/** These are constants, so that data from `BENCH_KEEP` can be opened again. */
const MASTER_KEY = 'a'.repeat(64);
const CLUSTER_TOKEN = 'f'.repeat(64);
/** The users' prefixes, by the suffix of their rows. */
const PREFIXES = { '': '', '-prefix': 'user' };

interface Side {
  readonly cluster: Cluster;
  readonly client: Client;
}

export async function run(wanted: readonly string[]): Promise<Row[]> {
  await using parts = new AsyncDisposableStack();
  const [users, plain] = await Promise.all([startSecured(parts), startLoaded(parts, 'checkout', SMALL)]);
  const rows: Row[] = [];
  for (const workload of selectWorkloads(wanted)) {
    const job = { workload, records: SMALL.records, callers: CALLERS };
    for (const [suffix, secured] of users) {
      const [ours, peer] = await alternate<Side>(
        [secured, plain],
        { windows: 7, windowMs: 500 },
        ({ cluster, client }, ms) => measure(cluster, typeScriptCallers(client), job, ms),
      );
      console.log(`${workload}${suffix}: ${(ours.cpuUsPerOp / peer.cpuUsPerOp).toFixed(2)} times the CPU time`);
      rows.push(row(`${workload}${suffix}`, ours, 'a plain cluster', peer));
    }
  }
  return rows;
}

/** Returns a client for each user, by the suffix of its rows. */
async function startSecured(parts: AsyncDisposableStack): Promise<Map<string, Side>> {
  const directory = temporaryDirectory(parts);
  const file = (name: string, content: string | Uint8Array = ''): string => {
    writeFileSync(join(directory, name), content);
    return JSON.stringify(join(directory, name));
  };
  const authority = await TestAuthority.create();
  const { ca, cert, key } = await authority.issue('server');
  const configWith = (caKey: string): string => `[security]
users = true
cluster-token-path = ${file('cluster.token', CLUSTER_TOKEN)}
${caKey} = ${file('ca.pem', ca)}
cert-path = ${file('cert.pem', cert)}
key-path = ${file('key.pem', key)}
[security.encryption]
data-encryption-method = "aes256-ctr"
master-key = { type = "file", path = ${file('master.key', `${MASTER_KEY}\n`)} }
`;
  const tls = await authority.issue('application');
  const { cluster } = await startLoaded(parts, 'secured', SMALL, {
    storeConfig: configWith('ca-path'),
    pdConfig: configWith('cacert-path'),
    credentials: { tls, token: CLUSTER_TOKEN },
  });
  const users = new Map<string, Side>();
  for (const [suffix, prefix] of Object.entries(PREFIXES)) {
    const user = { name: toHex(randomBytes(8)), grants: [{ role: 'write', prefix: toHex(utf8(prefix)) }] };
    const { token } = (await cluster.ask('users', { method: 'POST', body: JSON.stringify(user) })) as { token: string };
    users.set(suffix, { cluster, client: parts.use(await connect({ pdEndpoints: cluster.pdEndpoints, tls, token })) });
  }
  return users;
}
