/**
 * Installs and upgrades the Helm chart on a real Kubernetes API server, whose controller creates the pods. No container
 * runs: local processes stand in for the pods (`pod-processes.ts`).
 */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { cpSync, existsSync, mkdtempDisposableSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { TestAuthority } from '../support/certificates.ts';
import { eventually } from '../support/eventually.ts';
import { ControlPlane, KUBERNETES_TOOLS } from './kubernetes.ts';
import { PODS, type Pod, PodProcesses } from './pod-processes.ts';
import { checkRollouts } from './rollouts.ts';
import type { CaseResult, ScenarioSuite } from './suite.ts';

const ETC = join(import.meta.dirname, '../../etc');
const CHART = join(ETC, 'helm/tessera');

interface Release {
  readonly plane: ControlPlane;
  readonly pods: PodProcesses;
  /** Installs the chart or upgrades it with more values. Returns the `ctl` command of its notes, without arguments. */
  apply(values: object, chart?: string): Promise<string[]>;
  /** Runs a command that must succeed in the first PD pod. */
  exec(...command: readonly string[]): Promise<string>;
}

const CASES: Readonly<Record<string, (release: Release) => Promise<void>>> = {
  plain,
  secured,
  rollouts: ({ plane }) => checkRollouts(plane, CHART, join(ETC, 'kubernetes/tessera.yaml')),
};

export const HELM: ScenarioSuite = {
  name: 'helm',
  missing() {
    const absent = KUBERNETES_TOOLS.find((tool) => spawnSync(tool, ['--help']).error !== undefined);
    return absent && `${absent} is not installed (see tests/interop/README.md)`;
  },
  prepare: async () => undefined,
  async run() {
    const results: CaseResult[] = [];
    for (const [name, check] of Object.entries(CASES)) {
      const directory = mkdtempSync(join(tmpdir(), 'tessera-helm-'));
      try {
        await using plane = new ControlPlane(directory);
        await using pods = new PodProcesses(plane, directory);
        await plane.start();
        await check(releaseOn(plane, pods, join(directory, 'values.json')));
        results.push({ name });
      } catch (error) {
        results.push({ name, failure: String(error) });
      } finally {
        rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
      }
    }
    return results;
  },
};

function releaseOn(plane: ControlPlane, pods: PodProcesses, file: string): Release {
  return {
    plane,
    pods,
    async apply(values, path = CHART) {
      writeFileSync(file, JSON.stringify({ insecure: true, ...values }));
      const chart = [path, '--values', file, '--set=pd.minReadySeconds=0,store.minReadySeconds=0'];
      await plane.run('helm', 'lint', '--strict', ...chart);
      writeFileSync(`${file}.yaml`, await plane.run('helm', 'template', 'other', ...chart));
      await validate(plane, `${file}.yaml`);
      const notes = await plane.run('helm', 'upgrade', '--install', '--reuse-values', 'db', ...chart);
      await pods.rollOut();
      return (/ db-pd-0 -- (.*) store list/.exec(notes)?.[1] ?? assert.fail(notes)).split(' ');
    },
    async exec(...command) {
      const { code, out, err } = await pods.exec('db-pd-0', command);
      assert.equal(code, 0, err);
      return out;
    },
  };
}

/** The API server rejects unknown fields only in strict mode. */
function validate(plane: ControlPlane, manifest: string): Promise<string> {
  return plane.run('kubectl', 'apply', '--dry-run=server', '--validate=strict', '--filename', manifest);
}

async function plain({ plane, pods, apply, exec }: Release): Promise<void> {
  await validate(plane, join(ETC, 'kubernetes/tessera.yaml'));
  const render = (...values: string[]): Promise<string> =>
    plane.run('helm', 'template', CHART, ...['insecure=true', ...values].map((value) => `--set=${value}`));
  await assert.rejects(render('insecure=false'), /choose between a secured and an open cluster/);
  assert.match(await render('pd.config=gc.enable = false'), /enable = false/);
  assert.match(await render('serviceAccount.name=existing'), /serviceAccountName: "existing"/);
  assert.match(await render('store.threads=4'), /- --threads=4\n +- --shrink\n/);
  assert.doesNotMatch(await render('store.threads=auto'), /--shrink/);
  await assert.rejects(render('store.threads=21'), /threads/);
  await assert.rejects(render('pd.config=not toml'), /pd\.config is not valid TOML/);
  await assert.rejects(render('serviceAccount.annotations.a=b'), /needs serviceAccount\.create/);

  // An upgrade from the first chart with --reuse-values has no value for the service account.
  const config = '[gc]\nlife-time = "1h"\n[schedule]\nleader-schedule-limit = 7';
  using former = mkdtempDisposableSync(join(tmpdir(), 'tessera-chart-'));
  cpSync(CHART, former.path, { recursive: true });
  const template = join(former.path, 'templates/servers.yaml');
  writeFileSync(template, readFileSync(template, 'utf8').replace('Policy: OrderedReady', 'Policy: Parallel'));
  const ctl = await apply({ antiAffinity: 'preferred', serviceAccount: null, pd: { config } }, former.path);
  await exec(...ctl, 'raw', 'put', 'k', 'kept');

  // The stores of 0.5.0 had the parallel policy. The step that replaces it stops no pod.
  const uids = pods.uids();
  const values = { serviceAccount: { create: false } };
  const refusal = await apply(values).then(() => 'the upgrade was accepted', String);
  const step = /kubectl (delete .* --cascade=orphan)/.exec(refusal)?.[1] ?? assert.fail(refusal);
  await plane.run('kubectl', ...step.split(' '));
  await apply(values);
  assert.deepEqual(pods.uids(), uids);
  assert.match(await exec(...ctl, '--json', 'config', 'show'), /"leader-schedule-limit": 7/);
  const settings = JSON.parse(await exec(...ctl, '--json', 'config', 'show', 'all')) as { gc: { enable: unknown } };
  assert.equal(String(settings.gc.enable), 'true');
}

async function secured({ plane, pods, apply, exec }: Release): Promise<void> {
  const secret = (name: string, data: Readonly<Record<string, string | Uint8Array | undefined>>): Promise<string> => {
    const literals = Object.entries(data).map(([key, value = '']) => `--from-literal=${key}=${Buffer.from(value)}`);
    return plane.run('kubectl', 'create', 'secret', 'generic', name, ...literals);
  };
  const { ca, cert, key } = await (await TestAuthority.create()).issue('tessera');
  const random = (): string => randomBytes(32).toString('hex');
  await secret('tls', { 'ca.crt': ca, 'tls.crt': cert, 'tls.key': key });
  await secret('auth', { token: random() });
  await secret('key-1', { 'master.key': random() });
  await secret('key-2', { 'master.key': random() });
  await secret('cloud', { AWS_REGION: 'nowhere' });
  const additions = {
    env: [{ name: 'UV_THREADPOOL_SIZE', value: '6' }],
    envFrom: [{ secretRef: { name: 'cloud' } }],
    extraVolumes: [{ name: 'logs', emptyDir: {} }],
    extraVolumeMounts: [{ name: 'logs', mountPath: '/logs' }],
    config: '[log.file]\nfilename = "/logs/server.log"\n[security.encryption]\ndata-key-rotation-period = "1d"',
  };
  const ctl = await apply({
    tlsSecret: 'tls',
    clusterTokenSecret: 'auth',
    masterKeySecret: 'key-1',
    serviceAccount: { create: true, annotations: { 'example.com/role': 'backups' } },
    pd: additions,
    store: additions,
  });
  assert.match(
    await plane.run('kubectl', 'get', 'serviceaccount', 'db', '--output=yaml'),
    /example\.com\/role: backups/,
  );
  for (const name of PODS) {
    const { serviceAccountName, containers } = (await plane.get<Pod>('pod', name)).spec;
    const [{ env, envFrom }] = containers;
    assert.deepEqual([serviceAccountName, env.slice(2), envFrom], ['db', additions.env, additions.envFrom]);
    assert.match(readFileSync(pods.path(name, '/logs/server.log'), 'utf8'), /./);
    assert.ok(existsSync(pods.path(name, `/data/${name.split('-')[1]}/key.dict`)), `${name} is not encrypted`);
  }
  const anonymous = ctl.filter((flag) => !flag.startsWith('--token-file'));
  assert.match((await pods.exec('db-pd-0', [...anonymous, 'raw', 'put', 'k', 'v'])).err, /token/);
  await exec(...ctl, 'raw', 'put', 'k', 'kept');
  await eventually(async () =>
    assert.doesNotMatch(await exec(...ctl, '--json', 'region', 'check', 'miss-peer'), /"id"/),
  );

  // The rotation of the master key, as the manual describes it. Each step replaces every pod.
  for (const values of [
    { masterKeySecret: 'key-2', previousMasterKeySecret: 'key-1' },
    { previousMasterKeySecret: '' },
  ]) {
    const before = pods.uids();
    await apply(values);
    assert.equal(pods.uids().filter((uid) => !before.includes(uid)).length, PODS.length);
  }
  assert.equal(await exec(...ctl, 'raw', 'get', 'k'), 'kept\n');
}
