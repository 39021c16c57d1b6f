/** The checks of a release, in the order in which they run. */
import type { PROGRAMS } from './programs.ts';

export interface Check<Program extends string = string> {
  readonly name: string;
  /** A command of bash, which runs in the root of the checkout. `$SEED` is a fresh seed. */
  readonly command: string;
  /** The check is not run unless all of these programs are there. */
  readonly needs: readonly Program[];
}

type Program = keyof typeof PROGRAMS;

/** Together the parts use three hours of CPU time. A part is the most that an interruption or a failure makes you repeat. */
const SIMULATOR_PARTS = 36;
/** One process with all mutants grows to several gigabytes, and spends a third of its time on garbage collection. */
const MUTANT_PARTS = 14;

const script = (name: string, args: string, ...needs: Program[]): Check<Program> => ({
  name,
  command: `npm run -s ${args}`,
  needs,
});
const suite = (name: string, args: string, ...needs: Program[]): Check<Program> =>
  script(name, `suite -- ${args}`, ...needs);
const seeded = (name: string, minutes: number, ...needs: Program[]): Check<Program> =>
  suite(name, `${name} $SEED --minutes ${minutes}`, ...needs);

export const CHECKS: readonly Check<Program>[] = [
  script('ci', 'ci', 'Go', 'client-go'),
  { name: 'upgrades', command: 'npm test -s -- upgrade directory-markers releases/samples', needs: [] },
  suite('previous', 'previous'),
  suite('package', 'package'),
  suite('applications', 'applications $SEED --minutes 30'),

  suite('client-go', 'interop client-go client-go-unary client-go-txn client-go-importer', 'Go', 'client-go'),
  suite(
    'client-go-others',
    'interop client-go-push-down client-go-push-down-unary client-go-full-disk client-go-read-only',
    'Go',
  ),
  suite(
    'client-go-faults',
    'interop linearizable-kills linearizable-partitions txn-kills txn-partitions',
    'Go',
    'iproute2',
  ),
  suite('client-rust', 'interop client-rust client-rust-txn client-rust-read-only', 'Rust', 'client-rust'),
  suite('client-java', 'interop client-java client-java-txn', 'Java', 'Maven', 'client-java'),
  suite('client-python', 'interop client-python', 'Python 3.11', 'client-py'),
  suite('etcd-client', 'interop etcd-client', 'Go'),
  suite('go-ycsb', 'interop go-ycsb', 'Go'),
  suite('raft-rs', 'interop raft-rs', 'Rust', 'protoc'),
  suite('judges', 'judges', 'Go'),

  suite('tidb', 'tidb rolling-restart top-sql unicode', 'TIDB_BIN'),
  suite('br', 'tidb gc keyspace-backup log-backup', 'TIDB_BIN', 'BR_BIN'),
  suite('lightning', 'tidb lightning', 'TIDB_BIN', 'BR_BIN', 'LIGHTNING_BIN'),
  suite('dumpling', 'tidb dumpling', 'TIDB_BIN', 'DUMPLING_BIN'),
  suite('ticdc', 'tidb changefeed', 'TIDB_BIN', 'CDC_BIN'),
  suite('tidb-integration', 'tidb --suites "$TIDB_SOURCE/tests/integrationtest" --jobs 2', 'TIDB_BIN', 'TIDB_SOURCE'),
  suite('realtikvtest', 'tidb --realtikvtest "$REALTIKVTEST"', 'REALTIKVTEST'),
  suite('copr-test', 'tidb --copr-test "$COPR_TEST"', 'TIDB_BIN', 'COPR_TEST'),
  suite('recordings', 'recordings'),

  suite('real-pd', 'real-pd', 'PD_BIN'),
  suite('tikv-coprocessor', 'interop tikv-coprocessor', 'TIKV_BIN'),
  suite(
    'tikv-migration',
    'interop tikv-migration-txn tikv-migration-raw tikv-migration-ttl tikv-migration-v2',
    'TIKV_BIN',
  ),
  suite('tikv-open', 'interop tikv-open', 'TIKV_BIN', 'PD_BIN'),
  suite('switch', 'switch', 'TIKV_BIN', 'PD_BIN', 'TIDB_BIN', 'CDC_BIN', 'BR_BIN'),
  {
    name: 'tiup',
    command: [
      'export TIUP_PACKAGES=$(mktemp -d)',
      `trap 'rm -r "$TIUP_PACKAGES"' EXIT`,
      'npm run -s build:tiup "$TIUP_PACKAGES"',
      'npm run -s suite -- tiup',
    ].join(' && '),
    needs: [
      'TIUP_BIN',
      'TIUP_CLUSTER_BIN',
      'TIDB_BIN',
      'PD_BIN',
      'PROMETHEUS_BIN',
      'PROMTOOL_BIN',
      'TIKV_SOURCE',
      'PD_SOURCE',
    ],
  },
  suite('prometheus', 'interop prometheus', 'Prometheus'),
  suite('alerts', 'alerts', 'PROMTOOL_BIN', 'TIKV_SOURCE', 'PD_SOURCE'),
  suite('dashboards', 'dashboards', 'PROMETHEUS_BIN', 'TIDB_BIN', 'TIKV_SOURCE', 'PD_SOURCE', 'TIDB_SOURCE'),

  suite('s3', 'cloud moto seaweedfs', 'Python', 'micromamba'),
  suite('azure', 'cloud azurite'),
  suite('gcs', 'cloud gcs', 'Python'),
  suite('cloud-tokens', 'cloud tokens'),
  suite('proxies', 'proxies', 'nginx', 'HAProxy', 'nghttpx'),
  suite('platforms', 'platforms native unsupported-node bundled manual'),
  suite('bun', 'platforms bun'),
  suite('windows', 'platforms windows', 'Wine'),
  suite('tools', 'tools'),
  suite('image', 'image', 'IMAGE', 'runc', 'Helm'),
  suite('helm', 'interop helm', 'Helm', 'kube-apiserver'),
  suite('kubernetes', 'image kubelet', 'TEST_KUBECONFIG', 'Helm'),
  suite('operator', 'image kubelet-operator', 'TEST_KUBECONFIG', 'Helm'),

  suite('maintenance', 'maintenance', 'iproute2', 'OpenSSL', 'Go'),
  suite('imports', 'imports $SEED --seeds 20', 'SQLITE'),
  suite('old-log', 'old-log'),
  suite('aging', 'aging'),
  suite('sharing', 'sharing --minutes 5'),
  seeded('backups', 5),
  seeded('verification', 5),
  seeded('disk-space', 5),
  seeded('migrations', 5),
  seeded('overload', 15, 'a C compiler'),
  script('fuzz', 'fuzz -- $SEED --minutes 30'),
  script('metamorphic', 'metamorphic -- $SEED --minutes 10 --native'),
  ...Array.from({ length: MUTANT_PARTS }, (_, i) =>
    script(`mutants-${i + 1}`, `sim -- --mutants ${i + 1}/${MUTANT_PARTS}`),
  ),
  script('members', 'sim -- --members $SEED --minutes 5'),
  script('copy', 'sim -- --copy $SEED --seeds 20'),
  ...Array.from({ length: SIMULATOR_PARTS }, (_, i) =>
    script(`simulator-${i + 1}`, 'sim -- $SEED --scenario all --minutes 5 --no-shrink'),
  ),
];
