/** The rows of the compatibility page: the software, the checks that cover it, and the limits that a user must know. */
import { CHECKS } from './checks.ts';
import type { PROGRAMS } from './programs.ts';

export interface Subject {
  readonly name: string;
  /** The names of its checks. Without any, the subject is not tested. */
  readonly checks: readonly string[] | 'unsupported';
  /** The program whose version the page shows. */
  readonly versionOf?: keyof typeof PROGRAMS | 'Node.js';
  readonly limits: string;
}

interface Section {
  readonly heading: string;
  readonly text?: string;
  readonly subjects: readonly Subject[];
}

const TESSERA: readonly Subject[] = [
  {
    name: 'Upgrades from every earlier release',
    checks: ['upgrades', 'previous', 'applications'],
    limits:
      'Data directories, backups, rolling upgrades, and the tests and generated applications of the previous release.',
  },
  {
    name: 'Transactions, replication and recovery under faults',
    checks: CHECKS.map(({ name }) => name).filter((name) => /^(simulator|members)\b/.test(name)),
    limits: 'Random crashes, partitions, disk faults and clock jumps in a simulator, which has no threads or TLS.',
  },
  {
    name: 'Backups, point-in-time recovery and `tessera copy`',
    checks: ['backups', 'verification', 'copy'],
    limits: 'Random histories, compared with a model.',
  },
];

const CLIENTS: readonly Subject[] = [
  {
    name: 'The TypeScript client and `tessera-kv/kv`',
    checks: ['ci'],
    limits: "With Tessera's clusters and the embedded database.",
  },
  {
    name: 'client-go',
    checks: ['client-go'],
    versionOf: 'client-go',
    limits:
      'Raw and transactional APIs, in API V1 and V2. Its 8.5 release line cannot run pipelined transactions in a keyspace, as with TiKV.',
  },
  {
    name: 'client-rust',
    checks: ['client-rust'],
    versionOf: 'client-rust',
    limits:
      'Raw and transactional APIs. It stops retrying after 1.5 s, so a request to a new region can fail with `NotLeader` on an overloaded machine.',
  },
  {
    name: 'client-java',
    checks: ['client-java'],
    versionOf: 'client-java',
    limits:
      'The raw API, two-phase commit and snapshot reads. In API V2, it supports only the default keyspace. Repeat a transactional scan that fails with `StoreNotMatch`, because it does not always follow a leader that has moved.',
  },
  {
    name: '`tikv-client` for Python',
    checks: ['client-python'],
    versionOf: 'client-py',
    limits: 'Raw and transactional APIs, in API V1. It has no wheel for a Python later than 3.11.',
  },
  {
    name: "etcd's Go client, on PD",
    checks: ['etcd-client'],
    limits: 'Keys, transactions, leases, watches, locks and elections.',
  },
];

const TIDB: readonly Subject[] = [
  {
    name: 'TiDB',
    checks: ['tidb'],
    versionOf: 'TIDB_BIN',
    limits:
      'Transactions during a rolling restart, Top SQL and Unicode functions. A transaction can fail when a server crashes, for [known reasons](../operations/tidb.md#operation).',
  },
  {
    name: "TiDB's integration tests",
    checks: ['tidb-integration'],
    versionOf: 'TIDB_BIN',
    limits:
      'They have [known differences](../../tests/tidb/known-differences.json) in timing, statistics, the order of tied rows and the SQL driver.',
  },
  {
    name: "TiDB's tests for a real TiKV",
    checks: ['realtikvtest'],
    limits: 'Pessimistic and pipelined transactions, DDL, `IMPORT INTO`, backups and flashback.',
  },
  {
    name: 'The queries of `tikv/copr-test`',
    checks: ['copr-test'],
    versionOf: 'TIDB_BIN',
    limits:
      "The results equal those of TiDB's built-in store, apart from [known differences](../../tests/tidb/known-query-differences.json).",
  },
  {
    name: 'BR',
    checks: ['br'],
    versionOf: 'BR_BIN',
    limits: 'Full, incremental and log backups, point-in-time restores, and keyspaces.',
  },
  { name: 'TiDB Lightning', checks: ['lightning'], versionOf: 'LIGHTNING_BIN', limits: 'Physical imports.' },
  { name: 'Dumpling', checks: ['dumpling'], versionOf: 'DUMPLING_BIN', limits: 'A dump by regions during writes.' },
  {
    name: 'TiCDC',
    checks: ['ticdc'],
    versionOf: 'CDC_BIN',
    limits: 'Replication to TiDB. Kafka and the redo log are not tested.',
  },
  { name: 'TiFlash', checks: 'unsupported', limits: 'Tessera does not replicate to it.' },
];

const TOOLS: readonly Subject[] = [
  { name: 'go-ycsb', checks: ['go-ycsb'], limits: 'Workloads A to F, with the raw and transactional drivers.' },
  {
    name: 'pd-ctl',
    checks: [],
    limits:
      'PD serves its routes, except for plugins, microservices and keyspace groups. The cluster version follows the oldest store, and cannot be set. `evict-stopping-store-scheduler` is not enabled by default, because a store transfers its own leaders before it stops.',
  },
  {
    name: 'etcdctl',
    checks: [],
    limits: 'PD does not support snapshots, defragmentation, `endpoint hashkv` and authentication.',
  },
  { name: 'tikv-ctl', checks: [], limits: 'The stores implement [most of the debug API](protocol.md).' },
  { name: 'JuiceFS, tikv-br, tikv-cdc', checks: [], limits: 'The stores implement the APIs that they use.' },
  {
    name: 'nginx, HAProxy, nghttpx',
    checks: ['proxies'],
    limits: 'As [reverse proxies](../operations/networking.md#reverse-proxies) of PD and the stores.',
  },
];

const TIKV: readonly Subject[] = [
  {
    name: "Tessera's stores and commands under TiKV's PD",
    checks: ['real-pd'],
    versionOf: 'PD_BIN',
    limits: "A command that needs Tessera's PD is rejected, and `ctl operator` prints that PD's own descriptions.",
  },
  {
    name: "`open` on TiKV's stores and PD",
    checks: ['tikv-open'],
    versionOf: 'TIKV_BIN',
    limits: 'Entries, transactions, tables and basic queues. Watches, expiry, consumers and faults are not tested.',
  },
  {
    name: 'TiKV and Tessera stores in one cluster',
    checks: ['tikv-migration'],
    versionOf: 'TIKV_BIN',
    limits:
      'The check migrates small data sets in both directions. It does not cover the return to TiKV with TLS, encryption, TiCDC or a log backup.',
  },
  {
    name: "Replacing TiKV's stores and PD under TiDB and TiCDC",
    checks: ['switch'],
    versionOf: 'TIKV_BIN',
    limits: "The check covers TLS, encryption, `br log`, crashes and the return to TiKV's PD.",
  },
  { name: '`tessera backup` from TiKV, and a restore into TiKV', checks: [], limits: "Backups have BR's format." },
];

const CLOUDS: readonly Subject[] = [
  {
    name: 'Amazon S3 and AWS KMS, on moto and SeaweedFS',
    checks: ['s3'],
    limits:
      'Instance and container roles, web identities, virtual-hosted-style requests, server-side encryption and key policies are not tested.',
  },
  {
    name: 'Azure Blob Storage, on Azurite',
    checks: ['azure', 'cloud-tokens'],
    limits:
      'Account keys, SAS tokens, and a client secret at a mock of the token service. Managed identities, encryption scopes and customer keys are not tested.',
  },
  {
    name: 'Google Cloud Storage, on gcp-storage-emulator',
    checks: ['gcs', 'cloud-tokens'],
    limits:
      "Workload identity federation at a mock of the token service. Other credentials and the service's verification of checksums are not tested.",
  },
  {
    name: 'HDFS, and the key services of Azure and Google',
    checks: 'unsupported',
    limits: 'They are not implemented.',
  },
];

const DEPLOYMENT: readonly Subject[] = [
  {
    name: '`tiup cluster`',
    checks: ['tiup'],
    versionOf: 'TIUP_BIN',
    limits:
      'The commands of the [guide](../operations/tiup.md), on one machine. SSH, systemd, the official mirror, Grafana, Alertmanager, `enable_tls` at deployment and the move of a cluster with TLS are not tested.',
  },
  {
    name: 'TiDB Operator 1.x',
    checks: ['operator'],
    limits:
      "The check creates, upgrades and scales a cluster on one node. It does not cover TLS, backups, failover, TiKV's PD or a migration.",
  },
  { name: 'TiDB Operator 2', checks: [], limits: 'The image has the commands and probes of its pods.' },
  {
    name: 'TiDB Dashboard',
    checks: [],
    limits:
      'PD does not include it, but serves its routes for the topology, settings and regions. PD has no goroutine, mutex or jemalloc profiles.',
  },
  {
    name: 'The official alert rules and dashboards',
    checks: ['alerts', 'dashboards'],
    limits:
      'Prometheus evaluates their queries. [Some alerts cannot fire](../../tests/monitoring/README.md#official-alerts-that-cannot-fire). Grafana is not tested.',
  },
];

const PLATFORMS: readonly Subject[] = [
  {
    name: 'Node.js 26.15 and later',
    checks: ['ci', 'package'],
    versionOf: 'Node.js',
    limits: 'The installed package is tested on 26.15.0 and the latest 26.',
  },
  {
    name: 'Node.js before 26.15',
    checks: 'unsupported',
    limits: 'Every entry point fails with a message that names the required version.',
  },
  { name: 'Bun', checks: ['bun'], limits: 'The embedded database and the client. The servers are not tested.' },
  {
    name: 'Application bundles',
    checks: ['platforms'],
    limits: 'The client, with esbuild. For the embedded database, mark the package as external.',
  },
  {
    name: 'Windows, under Wine',
    checks: ['windows'],
    versionOf: 'Wine',
    limits:
      'Tessera has never run on Windows itself. Keep the data on a local NTFS volume, because a database needs a file system that syncs directories. SIGTERM and `taskkill /F` act like `kill -9`, so stop a server with Ctrl-C.',
  },
  {
    name: 'macOS',
    checks: [],
    limits:
      "Every durable write uses `F_FULLFSYNC`, which flushes the drive's cache, so expect a higher commit latency than on Linux.",
  },
  { name: 'Linux arm64', checks: [], limits: 'Tessera has never run on it.' },
  { name: 'systemd', checks: [], limits: '`tessera init` writes the units.' },
  {
    name: 'The container image',
    checks: ['image'],
    limits:
      'The check uses runc, with memory limits. It does not cover Docker or the default base image, `node:26-slim`.',
  },
  {
    name: 'Kubernetes, with the Helm chart',
    checks: ['helm', 'kubernetes'],
    limits:
      'The check uses one node with local volumes. It does not cover several nodes, CSI volumes, cloud roles or the plain manifest.',
  },
];

const DEVELOPMENT: readonly Subject[] = [
  {
    name: '`node --watch`, `node:cluster`, worker threads, tsx, Vite, Next.js, Vitest, Jest, Yarn, pnpm, Bun and Deno',
    checks: ['tools'],
    limits:
      'An application with an embedded database. Next.js and Jest need [a setting](../guides/embedded.md#files-and-bundlers), and Deno needs `--allow-all`.',
  },
];

export const SECTIONS: readonly Section[] = [
  { heading: 'Tessera', subjects: TESSERA },
  { heading: 'Clients', subjects: CLIENTS },
  { heading: 'TiDB', subjects: TIDB },
  { heading: 'Other tools', subjects: TOOLS },
  { heading: 'TiKV and its PD', subjects: TIKV },
  { heading: 'Cloud services', text: 'No real cloud service has been tested, only these emulators.', subjects: CLOUDS },
  { heading: 'TiUP and TiDB Operator', subjects: DEPLOYMENT },
  {
    heading: 'Platforms',
    text: 'Use Linux for production clusters. In a container of 512 MiB, a busy store with more than 1,000 regions can [delay requests by seconds](../operations/memory.md#the-memory-budget).',
    subjects: PLATFORMS,
  },
  { heading: 'Development tools', subjects: DEVELOPMENT },
];
