/**
 * `npm run suite -- image [chart | operator]` runs clusters from an image in buildah's storage: the pods of the Helm chart, and the commands of
 * the pods of TiDB Operator 1.x and 2. The parts `kubelet` and `kubelet-operator` use a Kubernetes cluster instead, and run only when they are
 * named. README.md lists what each part needs.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from '@tessera/client';
import { ROOT } from '../../tools/house.ts';
import { until } from '../support/cluster.ts';
import { needed } from '../support/official-inputs.ts';
import { testChartOnKubelet, testOperatorOnKubelet } from './kubelet.ts';
import { NODE_ADDRESS, type Pod, Pods, sh } from './pods.ts';

const INSIDE = '--inside';
const MIB = 2 ** 20;
const WAIT_MS = 300_000;
const ORDINALS = [0, 1, 2];

interface Manifest {
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly data: Readonly<Record<string, string>>;
  readonly spec: {
    readonly replicas: number;
    readonly serviceName: string;
    readonly template: { spec: { containers: [{ args: string[]; resources: { limits: { memory: string } } }] } };
  };
}

/** Renders the chart. A second chart converts the YAML to JSON. */
function manifests(directory: string, values: string): Manifest[] {
  const converter = join(directory, 'converter');
  mkdirSync(join(converter, 'templates'), { recursive: true });
  writeFileSync(join(converter, 'Chart.yaml'), 'apiVersion: v2\nname: converter\nversion: 1.0.0');
  const template = '{{ range splitList "\\n---" (.Files.Get "in.yaml") }}\n---\n{{ fromYaml . | toJson }}{{ end }}';
  writeFileSync(join(converter, 'templates/json.yaml'), template);
  sh(`helm template db ${ROOT}/etc/helm/tessera --namespace test --set insecure=true,${values} >${converter}/in.yaml`);
  return (sh(`helm template ${converter}`).match(/^\{.*/gm) ?? []).map((line) => JSON.parse(line));
}

function chartPods(all: readonly Manifest[], entrypoint: readonly string[]): Pod[] {
  const statefulSets = all.filter(({ kind }) => kind === 'StatefulSet');
  return statefulSets.flatMap(({ metadata, spec }) => {
    const [{ args, resources }] = spec.template.spec.containers;
    const config = all.find((each) => each.kind === 'ConfigMap' && each.metadata.name === metadata.name)?.data ?? {};
    return Array.from({ length: spec.replicas }, (_, i) => {
      const name = `${metadata.name}-${i}`;
      return {
        name,
        domain: `${name}.${spec.serviceName}.test.svc`,
        command: [...entrypoint, ...args.map((arg) => arg.replace('$(POD)', name).replace('$(NODE)', `node-${i}`))],
        dataPath: '/data',
        files: { '/etc/tessera/config': config },
        memoryBytes: Number.parseInt(resources.limits.memory, 10) * MIB,
      };
    });
  });
}

/** The pods of the cluster `db` as TiDB Operator 1.x runs them, with the start scripts from its ConfigMaps. */
function operator1Pods(scripts: string): Pod[] {
  const pod = (component: 'pd' | 'tikv', i: number): Pod => {
    const [name, peers, script] = [`db-${component}-${i}`, `db-${component}-peer`, `${component}_start_script.sh`];
    const names = { PEER_SERVICE_NAME: peers, HEADLESS_SERVICE_NAME: peers, CLUSTER_NAME: 'db', NAMESPACE: 'one' };
    return {
      name: `one-${name}`,
      domain: `${name}.${peers}.one.svc`,
      command: ['/bin/sh', `/usr/local/bin/${script}`],
      env: { ...names, POD_NAME: name, CAPACITY: '10GB' },
      dataPath: `/var/lib/${component}`,
      files: {
        '/usr/local/bin': { [script]: readFileSync(join(scripts, script), 'utf8') },
        '/etc/podinfo': { annotations: '' },
        [`/etc/${component}`]: { [`${component}.toml`]: '' },
      },
      memoryBytes: 1024 * MIB,
    };
  };
  return [...ORDINALS.map((i) => pod('pd', i)), pod('tikv', 0)];
}

/** TiDB Operator 2 passes everything in the configuration file (its `pkg/configs`). */
function operator2Pods(): [pd: Pod, store: Pod] {
  const pod = (component: string, config: string): Pod => ({
    name: `two-${component}`,
    domain: `${component}.two`,
    command: [`/${component}-server`, '--config', `/etc/${component}/config.toml`],
    dataPath: `/var/lib/${component}`,
    files: { [`/etc/${component}`]: { 'config.toml': config } },
    memoryBytes: 1024 * MIB,
  });
  const pd = `name = "pd"\ndata-dir = "/var/lib/pd"\nclient-urls = "http://[::]:2379"\npeer-urls = "http://[::]:2380"
    advertise-client-urls = "http://pd.two:2379"\nadvertise-peer-urls = "http://pd.two:2380"
    initial-cluster = "pd=http://pd.two:2380"\ninitial-cluster-state = "new"\ninitial-cluster-token = "db"`;
  const store = `storage.data-dir = "/var/lib/tikv"\npd.endpoints = ["http://pd.two:2379"]\n[server]\naddr = "[::]:20160"
    advertise-addr = "tikv.two:20160"\nstatus-addr = "[::]:20180"\nadvertise-status-addr = "tikv.two:20180"`;
  return [pod('pd', pd), pod('tikv', store)];
}

const isStore = ({ name }: Pod): boolean => !name.includes('pd');
const get = (pod: Pod, path: string): Promise<Response> =>
  fetch(`http://${pod.domain}:${isStore(pod) ? 20_180 : 2379}${path}`, { signal: AbortSignal.timeout(5000) });

/** Starts pods, and waits for the chart's readiness probes. */
async function start(pods: Pods, some: readonly Pod[]): Promise<void> {
  for (const pod of some) pods.start(pod);
  for (const pod of some) {
    const isReady = async () => (await get(pod, isStore(pod) ? '/status' : '/pd/api/v2/readyz')).ok;
    await until(`${pod.name} is ready`, WAIT_MS, isReady, 1000);
  }
}

async function stop(pods: Pods, some: readonly Pod[], signal: 'TERM' | 'KILL'): Promise<void> {
  for (const { name } of some.toReversed()) await pods.stop(name, signal);
}

async function testChart(pods: Pods, render: (values: string) => Pod[]): Promise<void> {
  const limits = 'pd.resources.limits.memory=512Mi,store.resources.limits.memory=1024Mi';
  const all = render(limits);
  const [pd = assert.fail(), store = assert.fail()] = [all.find((pod) => !isStore(pod)), all.find(isStore)];
  await start(pods, all);
  const metric = async (pod: Pod, name: string): Promise<number> =>
    Number(new RegExp(`^${name} (.*)`, 'm').exec(await (await get(pod, '/metrics')).text())?.[1]);
  assert.equal(await metric(pd, 'pd_service_memory_quota_bytes'), pd.memoryBytes);
  assert.equal(await metric(store, 'tikv_server_memory_quota_bytes'), 0.75 * store.memoryBytes);
  const missing = async () =>
    ((await (await get(pd, '/pd/api/v1/regions/check/miss-peer')).json()) as { count: number }).count;
  await until('every region has three replicas', WAIT_MS, async () => (await missing()) === 0, 1000);

  const pdEndpoints = all.filter((pod) => !isStore(pod)).map(({ domain }) => `${domain}:2379`);
  await using client = await connect({ pdEndpoints, timeoutMs: 120_000 });
  const value = randomBytes(MIB / 4);
  let written = 0;
  const write = async (count: number): Promise<void> => {
    for (let i = 0; i < count; i++) await client.raw.put(`key-${written++}`, value);
  };
  await write(1200);
  console.log(
    `ok 300 MiB are written; a store uses ${Math.round((await metric(store, 'process_resident_memory_bytes')) / MIB)} MiB`,
  );
  for (const pod of all) {
    await pods.stop(pod.name, pod === pd || pod === store ? 'KILL' : 'TERM');
    await write(4);
    await start(pods, [pod]);
  }
  console.log('ok every pod was killed or stopped, and returned with another address');
  const added = render(`${limits},store.replicas=4`).filter(({ name }) => !all.some((pod) => pod.name === name));
  await start(pods, added);
  await pods.exec(pd.name, 'tessera', 'ctl', 'wait');
  for (let i = 0; i < written; i += 7)
    assert.ok(value.equals((await client.raw.get(`key-${i}`)) ?? Buffer.of()), `key-${i}`);
  await stop(pods, [...all, ...added], 'TERM');
  console.log('ok a fourth store joined, and the data is intact');
}

async function testOperator1(pods: Pods, scripts: string): Promise<void> {
  const all = operator1Pods(scripts);
  // The Operator's discovery service tells one pod to found the cluster, and the others to join it.
  let founder: string | undefined;
  const discovery = createServer(({ url = '' }, response) => {
    const peer = atob(url.slice('/new/'.length)).trim();
    founder ??= peer;
    response.end(
      peer === founder
        ? `--initial-cluster=${peer.split('.')[0]}=http://${peer}`
        : `--join=http://${founder.replace(':2380', ':2379')}`,
    );
  }).listen(10_261, NODE_ADDRESS);
  pods.addresses.set('db-discovery.one.svc', NODE_ADDRESS);
  const [pd = assert.fail()] = all;
  const servers = all.filter((pod) => !isStore(pod));
  const startAll = async (): Promise<void> => {
    await start(pods, servers);
    pods.addresses.set('db-pd', pods.addresses.get(pd.domain) ?? '');
    await start(pods, all.filter(isStore));
  };
  try {
    await startAll();
  } finally {
    discovery.close();
  }
  await pods.exec(pd.name, 'tessera', 'ctl', 'raw', 'put', 'key', 'value');
  assert.match(await (await get(pd, '/pd/api/v1/stores')).text(), /"capacity": ?"10GiB"/);
  await stop(pods, all, 'KILL');
  await startAll();
  await pods.exec(pd.name, 'tessera', 'ctl', 'raw', 'get', 'key');
  await stop(pods, all, 'TERM');
  console.log('ok the scripts of TiDB Operator 1.x start a cluster, and restart it without the discovery service');
}

async function testOperator2(pods: Pods): Promise<void> {
  const all = operator2Pods();
  await start(pods, all);
  await pods.exec(all[0].name, 'curl', 'http://127.0.0.1:2379/pd/api/v2/ready', '--fail', '-sS', '--location');
  await pods.exec(all[0].name, 'tessera', 'ctl', 'raw', 'put', 'key', 'value');
  await stop(pods, all, 'TERM');
  console.log('ok the commands and the probe of TiDB Operator 2 work');
}

const chosen = process.argv.slice(2).filter((part) => part !== INSIDE);
const isInside = process.argv.includes(INSIDE);
if (!isInside && chosen.some((part) => part.startsWith('kubelet'))) {
  // The variable is not KUBECONFIG, so that the test never runs on a cluster by accident.
  const [kubeconfig, repository] = [needed('TEST_KUBECONFIG'), needed('IMAGE_REPOSITORY')];
  const target = { kubeconfig, repository, tags: [needed('FIRST_TAG'), needed('NEXT_TAG')] as const };
  if (chosen.includes('kubelet')) await testChartOnKubelet(target);
  if (chosen.includes('kubelet-operator')) await testOperatorOnKubelet(target);
  if (chosen.every((part) => part.startsWith('kubelet'))) process.exit();
}
const [name, scripts] = [needed('IMAGE'), needed('OPERATOR_SCRIPTS')];
if (!isInside) {
  process.exitCode =
    spawnSync('unshare', ['--net', '--mount', ...process.argv, INSIDE], { stdio: 'inherit' }).status ?? 1;
} else {
  await using stack = new AsyncDisposableStack();
  const directory = mkdtempSync(join(tmpdir(), 'tessera-image-'));
  stack.defer(async () => rmSync(directory, { recursive: true }));
  const container = sh(`buildah from --pull-never ${name}`);
  stack.defer(async () => void sh(`buildah rm ${container}`));
  const { Env: env, Entrypoint: entrypoint } = JSON.parse(sh(`buildah inspect ${container}`)).OCIv1.config;
  const pods = stack.use(new Pods({ root: sh(`buildah mount ${container}`), env }, directory));
  const wants = (part: string): boolean => chosen.length === 0 || chosen.includes(part);
  if (wants('chart')) await testChart(pods, (values) => chartPods(manifests(directory, values), entrypoint));
  if (wants('operator')) {
    await testOperator1(pods, scripts);
    await testOperator2(pods);
  }
}
