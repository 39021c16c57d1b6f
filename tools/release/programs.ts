/** The other software that the checks of a release need, and how its version is found. */
import { spawnSync } from 'node:child_process';
import { basename } from 'node:path';
import { readText } from '../house.ts';

/** Returns the version of a program, or undefined if it is missing. */
export type VersionOf = () => string | undefined;

const VERSION = /\b(?:v|go)?(\d+\.\d+[\w.+-]*)/;

/** The version is the first one that the command prints. `program` may be `$VARIABLE`. */
function printedBy(program: string, ...args: readonly string[]): VersionOf {
  return () => {
    const path = program.startsWith('$') ? process.env[program.slice(1)] : program;
    if (!path) return undefined;
    const { error, stdout, stderr } = spawnSync(path, args, { encoding: 'utf8' });
    return error === undefined ? (VERSION.exec(stdout + stderr)?.[1] ?? 'unknown') : undefined;
  };
}

/** The version of a library is pinned in a file of the repository. */
function pinnedIn(path: string, before: string): VersionOf {
  return () => VERSION.exec(readText(path).split(before)[1] ?? '')?.[1];
}

/** For a checkout or a set of files, the name of its directory stands for the version. */
function namedBy(variable: string): VersionOf {
  return () => basename(process.env[variable] ?? '') || undefined;
}

export const PROGRAMS = {
  Go: printedBy('go', 'version'),
  Rust: printedBy('cargo', '--version'),
  protoc: printedBy('protoc', '--version'),
  Java: printedBy('javac', '--version'),
  Maven: printedBy('mvn', '--version'),
  Python: printedBy('python3', '--version'),
  'Python 3.11': printedBy('python3.11', '--version'),
  'client-go': pinnedIn('tests/interop/go/go.mod', 'client-go/v2 '),
  'client-rust': pinnedIn('tests/interop/rust/Cargo.toml', 'tikv-client = '),
  'client-java': pinnedIn('tests/interop/java/pom.xml', '<artifactId>tikv-client-java'),
  'client-py': pinnedIn('tests/interop/python/requirements.txt', 'tikv-client'),
  'a C compiler': printedBy('cc', '--version'),
  iproute2: printedBy('ip', '-V'),
  OpenSSL: printedBy('openssl', 'version'),
  micromamba: printedBy('micromamba', '--version'),
  nginx: printedBy('nginx', '-v'),
  HAProxy: printedBy('haproxy', '-v'),
  nghttpx: printedBy('nghttpx', '--version'),
  Wine: printedBy('wine', '--version'),
  Prometheus: printedBy('prometheus', '--version'),
  Helm: printedBy('helm', 'version'),
  'kube-apiserver': printedBy('kube-apiserver', '--version'),
  runc: printedBy('runc', '--version'),
  SQLITE: printedBy('$SQLITE', '--version'),
  TIDB_BIN: printedBy('$TIDB_BIN', '-V'),
  BR_BIN: printedBy('$BR_BIN', '-V'),
  LIGHTNING_BIN: printedBy('$LIGHTNING_BIN', '-V'),
  DUMPLING_BIN: printedBy('$DUMPLING_BIN', '-V'),
  CDC_BIN: printedBy('$CDC_BIN', 'version'),
  PD_BIN: printedBy('$PD_BIN', '-V'),
  TIKV_BIN: printedBy('$TIKV_BIN', '-V'),
  TIUP_BIN: printedBy('$TIUP_BIN', '--version'),
  TIUP_CLUSTER_BIN: printedBy('$TIUP_CLUSTER_BIN', '--version'),
  PROMTOOL_BIN: printedBy('$PROMTOOL_BIN', '--version'),
  PROMETHEUS_BIN: printedBy('$PROMETHEUS_BIN', '--version'),
  IMAGE: namedBy('IMAGE'),
  TEST_KUBECONFIG: namedBy('TEST_KUBECONFIG'),
  TIDB_SOURCE: namedBy('TIDB_SOURCE'),
  TIKV_SOURCE: namedBy('TIKV_SOURCE'),
  PD_SOURCE: namedBy('PD_SOURCE'),
  REALTIKVTEST: namedBy('REALTIKVTEST'),
  COPR_TEST: namedBy('COPR_TEST'),
} as const satisfies Record<string, VersionOf>;
