/**
 * Checks the Helm chart without Kubernetes: `helm lint`, validation against the Kubernetes schemas, and a cluster of
 * local processes with the rendered arguments, configuration files and readiness probes. Needs `helm` and
 * `kubernetes-validate` (from PyPI) on the PATH.
 */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { get as getHttp } from 'node:http';
import { get as getHttps } from 'node:https';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseAllDocuments } from 'yaml';
import { killAll, Program, run } from '../integration/program.ts';
import { TestAuthority } from '../support/certificates.ts';
import type { CaseResult, ScenarioSuite } from './suite.ts';

const CHART = join(import.meta.dirname, '../../etc/helm/tessera');
const FIRST_PORT = Number(process.env['HELM_TEST_PORT'] ?? 27_400);
const VARIANTS = { plain: 'antiAffinity=preferred', secured: 'tlsSecret=tls,clusterTokenSecret=auth' };
const PODS = ['pd', 'store'].flatMap((component) => [0, 1, 2].map((i) => `db-${component}-${i}`));

interface Container {
  readonly args: readonly string[];
  readonly ports: readonly { readonly name: string; readonly containerPort: number }[];
  readonly readinessProbe: {
    readonly exec?: { readonly command: readonly string[] };
    readonly httpGet?: { readonly path: string; readonly port: string; readonly scheme?: string };
  };
}

interface Manifest {
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly data?: Readonly<Record<string, string>>;
  readonly spec?: { readonly template?: { readonly spec: { readonly containers: readonly Container[] } } };
}

export const HELM: ScenarioSuite = {
  name: 'helm',
  missing() {
    const absent = ['helm', 'kubernetes-validate'].find((tool) => spawnSync(tool, ['--help']).error !== undefined);
    return absent && `${absent} is not installed`;
  },
  prepare: async () => undefined,
  async run() {
    const results: CaseResult[] = [];
    for (const [name, values] of Object.entries(VARIANTS)) {
      const directory = mkdtempSync(join(tmpdir(), 'tessera-helm-'));
      try {
        await runPods(directory, render(directory, values), name === 'secured');
        results.push({ name });
      } catch (error) {
        results.push({ name, failure: String(error) });
      } finally {
        killAll();
        rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
      }
    }
    return results;
  },
};

function render(directory: string, values: string): Manifest[] {
  execFileSync('helm', ['lint', '--strict', CHART, '--set', values]);
  const text = execFileSync('helm', ['template', 'db', CHART, '--namespace=test', '--set', values]).toString();
  writeFileSync(join(directory, 'chart.yaml'), text);
  execFileSync('kubernetes-validate', ['--strict', join(directory, 'chart.yaml')]);
  return parseAllDocuments(text).map((document) => document.toJS());
}

const portOf = (pod: string, port: number): number =>
  FIRST_PORT + 2 * PODS.indexOf(pod) + (port === 2379 || port === 20160 ? 0 : 1);

/** Maps the paths, DNS names and ports of a pod to this machine. */
function localize(text: string, pod: string, directory: string): string {
  return text
    .replaceAll(/\$\((POD|NODE)\)/g, pod)
    .replaceAll('/etc/tessera', directory)
    .replace('=/data/', `=${directory}/${pod}/`)
    .replaceAll(/(?:0\.0\.0\.0|localhost):(\d+)/g, (_, port) => `127.0.0.1:${portOf(pod, Number(port))}`)
    .replaceAll(/(db-\w+-\d)\.db-\w+-peer\.test\.svc:(\d+)/g, (_, to, port) => `127.0.0.1:${portOf(to, Number(port))}`);
}

async function runPods(directory: string, manifests: readonly Manifest[], isSecured: boolean): Promise<void> {
  const write = (path: string, data: string | Uint8Array | undefined): void => {
    mkdirSync(dirname(join(directory, path)), { recursive: true });
    writeFileSync(join(directory, path), data ?? '');
  };
  const { ca, cert, key } = await (await TestAuthority.create()).issue('tessera');
  const secrets = { 'tls/ca.crt': ca, 'tls/tls.crt': cert, 'tls/tls.key': key, 'auth/token': 'ab'.repeat(32) };
  for (const [path, data] of Object.entries(secrets)) write(path, data);
  for (const [name, text] of manifests.flatMap(({ data }) => Object.entries(data ?? {}))) {
    write(`config/${name}`, localize(text, '', directory));
  }
  const containerOf = (pod: string): Container =>
    manifests.find(({ kind, metadata }) => kind === 'StatefulSet' && pod.startsWith(metadata.name))?.spec?.template
      ?.spec.containers[0] ?? assert.fail(`no StatefulSet for ${pod}`);
  const local = (words: readonly string[], pod: string): string[] => words.map((one) => localize(one, pod, directory));
  const programs = new Map<string, Program>();
  const start = async (pod: string): Promise<void> => {
    const { args, ports, readinessProbe } = containerOf(pod);
    const program = new Program(local(args, pod));
    programs.set(pod, program);
    await program.waitFor(/^ready:/m);
    const { exec, httpGet } = readinessProbe;
    if (exec !== undefined) assert.equal((await run(local(exec.command.slice(1), pod))).code, 0);
    if (httpGet === undefined) return;
    const port = portOf(pod, ports.find(({ name }) => name === httpGet.port)?.containerPort ?? 0);
    const status = await new Promise((resolve, reject) => {
      const get = httpGet.scheme === 'HTTPS' ? getHttps : getHttp;
      const options = { host: '127.0.0.1', port, path: httpGet.path, ca: Buffer.from(ca ?? []) };
      get(options, (response) => resolve(response.resume().statusCode)).on('error', reject);
    });
    assert.equal(status, 200, `the readiness probe of ${pod}`);
  };
  await Promise.all(PODS.map(start));

  const probe = containerOf('db-pd-0').readinessProbe.exec?.command.slice(1, -3) ?? ['ctl', '--pd=localhost:2379'];
  const flags = local(probe, 'db-pd-0');
  const ctl = async (...args: string[]): Promise<string> => {
    const { code, out, err } = await run([...flags, ...args]);
    assert.equal(code, 0, err);
    return out;
  };
  const anonymous = await run([...flags.filter((flag) => !flag.startsWith('--token-file')), 'raw', 'put', 'k', 'v']);
  assert.equal(anonymous.code === 0, !isSecured, anonymous.err);
  await ctl('raw', 'put', 'k', 'kept');
  for (let i = 0; i < 60 && /"id"/.test(await ctl('--json', 'region', 'check', 'miss-peer')); i++) await sleep(1000);
  for (const pod of PODS.toReversed()) {
    assert.equal((await programs.get(pod)?.stop('SIGTERM'))?.code, 0, `the exit code of ${pod}`);
    await start(pod);
  }
  assert.match(await ctl('raw', 'get', 'k'), /kept/);
}
