/**
 * The entry point of the opt-in test suites.
 *
 *   npm run suite                      lists them
 *   npm run suite -- NAME [ARG...]     runs one
 *   npm run suite -- smoke             briefly runs those that need no outside program and are not part of `.ci/run`
 */
import { spawnSync } from 'node:child_process';
import { ROOT } from './house.ts';

interface Suite {
  readonly file: string;
  readonly what: string;
  readonly needs?: string;
  /** An estimate for two cores. A suite without one runs seeds for as long as `--minutes` specifies. */
  readonly minutes?: number;
  readonly usesBuild?: boolean;
  /** The arguments of a brief run. */
  readonly smoke?: readonly string[];
}

const SUITES: Readonly<Record<string, Suite>> = {
  package: {
    file: 'tools/package/test.ts',
    what: 'Installs the package as a user would, on the oldest and the newest Node.js. --quick skips the newest, a git URL and the executable.',
    minutes: 3,
  },
  previous: {
    file: 'tests/releases/previous-manual.ts',
    what: "Checks the names, command lines and examples of the previous release's manual against this checkout.",
    minutes: 2,
  },
  sharing: {
    file: 'tests/sharing/main.ts',
    what: 'Runs a bank and a queue in eight processes on one directory, and kills its owners.',
    smoke: ['--minutes', '1'],
  },
  backups: {
    file: 'tests/backup/backup-model.ts',
    what: 'Checks that every restore of a random history equals a model, or fails with the reason.',
    smoke: ['1'],
  },
  'old-log': {
    file: 'tests/backup/old-log-suite.ts',
    what: 'Runs a backup schedule, a restore and a truncation on 30 days of generated metadata of 2,000 regions.',
    minutes: 5,
    smoke: ['--small'],
  },
  verification: {
    file: 'tests/backup/verification-model.ts',
    what: 'Checks that comparing backups and standbys with their source raises no false alarm, and finds unrecorded events.',
    smoke: ['1'],
  },
  'disk-space': {
    file: 'tests/cluster/disk-space-model.ts',
    what: 'Runs random loads with outages on virtual time, and checks what the disks hold.',
    smoke: ['1'],
  },
  migrations: {
    file: 'tests/migrations/migration-model.ts',
    what: 'Deploys random releases with migrations under kills, edits and rollbacks, and compares with a model.',
    smoke: ['1'],
  },
  recordings: {
    file: 'tests/contract/coprocessor/compare.ts',
    what: "Compares the coprocessor with TiKV's recorded responses.",
    minutes: 1,
    smoke: [],
  },
  aging: {
    file: 'tests/aging/main.ts',
    what: 'Runs a cluster from init with a backup schedule and an application for a month of shortened periods. Its memory and files must level off, and its restores must match.',
    needs: 'Linux',
    minutes: 65,
  },
  overload: {
    file: 'tests/overload/main.ts',
    what: 'Runs random loads and faults in memory cgroups, and checks that no limit is exceeded and nothing is lost.',
    needs: 'a C compiler and the right to create cgroups',
    usesBuild: true,
  },
  applications: {
    file: 'tests/releases/applications.ts',
    what: 'Compares random concurrent programs and embedded applications with the previous release, or that in RELEASE. It takes --seeds N.',
    needs: 'the right to create cgroups, unless --programs omits the applications',
  },
  imports: {
    file: 'tests/imports/database-exports.ts',
    what: 'Exports random tables from those databases, imports the files, and compares every value. It takes [SEED] --seeds N.',
    needs: 'the clients in PSQL, MARIADB or SQLITE',
    minutes: 5,
  },
  platforms: {
    file: 'tools/package/platforms.ts',
    what: 'Runs the packed build. The checks are native, windows, bun, unsupported-node, bundled and manual.',
    needs: 'Wine for the check windows',
    minutes: 10,
    smoke: ['native'],
  },
  tools: {
    file: 'tests/tools/main.ts',
    what: 'Runs an application on the packed build under the named development tools, or under all.',
    needs: 'the npm registry',
    minutes: 15,
    smoke: ['node-watch'],
  },
  interop: {
    file: 'tests/interop/run.ts',
    what: 'Runs the official clients, with --kills while stores restart. See tests/interop/README.md.',
    needs: 'Go, Rust or Java',
    minutes: 20,
  },
  judges: {
    file: 'tests/interop/grpc/run.ts',
    what: 'Runs h2spec and other gRPC implementations against the transport.',
    needs: 'Go',
    minutes: 5,
  },
  cloud: {
    file: 'tests/cloud/main.ts',
    what: 'Tests cloud storage and KMS against emulators on loopback.',
    needs: 'pip and micromamba',
    minutes: 10,
  },
  proxies: {
    file: 'tests/proxies/main.ts',
    what: 'Runs a client and two stores through nginx, HAProxy and nghttpx.',
    needs: "Debian's nginx, haproxy and nghttp2-proxy",
    minutes: 2,
  },
  maintenance: {
    file: 'tests/maintenance/main.ts',
    what: 'Upgrades a secured cluster and replaces every server, certificate, key and token under load. Its limit for a pause needs a fast machine.',
    needs: 'root, iproute2, OpenSSL and Go',
    minutes: 15,
  },
  'real-pd': {
    file: 'tests/real-pd/main.ts',
    what: "Compares Tessera's PD with TiKV's, and runs the commands under it. See tests/real-pd/README.md.",
    needs: 'PD_BIN',
    minutes: 10,
  },
  'tikv-coprocessor': {
    file: 'tests/contract/coprocessor/differential.ts',
    what: 'Compares the responses to generated plans. It takes the port of PD.',
    needs: 'a running TiKV',
    minutes: 10,
  },
  tidb: {
    file: 'tests/tidb/main.ts',
    what: "Runs scenarios and TiDB's integration tests. See tests/tidb/README.md.",
    needs: 'TIDB_BIN, BR_BIN and CDC_BIN',
    minutes: 90,
  },
  switch: {
    file: 'tests/tidb/switch/main.ts',
    what: 'Moves a TiDB cluster from TiKV to Tessera. See tests/tidb/README.md.',
    needs: 'TiKV, its PD, TiDB and TiCDC',
    minutes: 30,
  },
  tiup: {
    file: 'tests/tiup/main.ts',
    what: 'Runs the TiUP guide. See tests/tiup/README.md.',
    needs: 'TiUP and TiDB',
    minutes: 30,
  },
  image: {
    file: 'tests/image/main.ts',
    what: 'Runs the pods of the Helm chart and of TiDB Operator. See tests/image/README.md.',
    needs: 'buildah and runc',
    minutes: 15,
  },
  alerts: {
    file: 'tests/monitoring/alerts.ts',
    what: 'Evaluates the official alert rules. See tests/monitoring/README.md.',
    needs: 'Prometheus and the official rules',
    minutes: 5,
  },
  dashboards: {
    file: 'tests/monitoring/dashboards.ts',
    what: 'Evaluates the official dashboards. See tests/monitoring/README.md.',
    needs: 'Prometheus and the official dashboards',
    minutes: 10,
  },
};

function run({ file, usesBuild }: Suite, args: readonly string[]): number {
  const node = (...words: string[]): number =>
    spawnSync(process.execPath, words, { cwd: ROOT, stdio: 'inherit' }).status ?? 1;
  return (usesBuild === true && node('tools/package/build.ts')) || node(file, ...args);
}

function main([name, ...args]: readonly string[]): number {
  const suites = Object.entries(SUITES);
  if (name === 'smoke') {
    const failed = suites.filter(([, suite]) => suite.smoke !== undefined && run(suite, suite.smoke) !== 0);
    for (const [each] of failed) console.error(`failed: ${each}`);
    return Math.min(1, failed.length);
  }
  const found = suites.find(([each]) => each === name);
  if (found !== undefined) return run(found[1], args);
  console.log('usage: npm run suite -- NAME [ARG...], or npm run suite -- smoke\n');
  for (const [each, { what, needs = 'nothing', minutes }] of suites) {
    const duration = minutes === undefined ? 'as long as --minutes N specifies' : `roughly ${minutes} min`;
    console.log(`${each} (needs ${needs}; ${duration})\n  ${what}`);
  }
  if (name !== undefined) console.error(`\nthere is no suite ${name}`);
  return name === undefined ? 0 : 2;
}

process.exitCode = main(process.argv.slice(2));
