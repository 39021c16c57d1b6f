/**
 * Runs the commands of docs/operations/kubernetes.md on a Kubernetes cluster, with the Helm chart and with TiDB Operator 1.x.
 * A client writes all the time, and each step ends with a check that no acknowledged write is lost.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { ROOT } from '../../tools/house.ts';
import { until } from '../support/cluster.ts';

/** Long enough for a node under software emulation. */
const WAIT_MS = 1_800_000;
const POLL_MS = 5000;
/** The requests are small, so that all pods fit on one node. */
const PD = { requests: { cpu: '50m', memory: '128Mi' }, limits: { memory: '512Mi' } };
const STORE = { requests: { cpu: '50m', memory: '128Mi' }, limits: { memory: '1Gi' } };

/** Commits one key after the other, and logs each outcome. With the argument `read`, it prints the stored keys instead. */
const WRITER = `
  import { connect } from 'tessera-kv';
  const client = await connect({ pdEndpoints: ['db-pd.' + process.env.NAMESPACE + '.svc:2379'] });
  const valueOf = (key) => key.repeat(100);
  if (process.argv[1] === 'read') {
    for await (const entry of (await client.snapshot()).scan({})) {
      const [key, value] = [entry.key, entry.value].map((bytes) => Buffer.from(bytes).toString());
      if (value === valueOf(key)) console.log(key);
    }
    await client.close();
  } else {
    for (let i = 0; ; i++) {
      const [key, startMs] = [(i % 4) + '-' + i, Date.now()];
      const outcome = await client.transaction((txn) => txn.put(key, valueOf(key))).then(() => 'ok', String);
      console.log(JSON.stringify({ key, outcome, latencyMs: Date.now() - startMs }));
      await new Promise((resolve) => setTimeout(resolve, 250));
    }
  }`;
const RUN_WRITER = ['node', '--input-type=module', '--eval', WRITER];

export interface Target {
  readonly kubeconfig: string;
  /** The image that the nodes can run, without a tag. */
  readonly repository: string;
  /** The tags before and after the upgrade. */
  readonly tags: readonly [first: string, next: string];
}

/** A namespace that the test creates. It is deleted on success, and kept for inspection on failure. */
class Namespace {
  readonly name = `tessera-test-${Date.now().toString(36)}`;
  readonly #kubeconfig: string;
  /** The number of writes that earlier checks have reported. */
  #reported = 0;

  constructor({ kubeconfig }: Target) {
    this.#kubeconfig = kubeconfig;
  }

  /** Runs `kubectl` or `helm`. The words of `command` are followed by the arguments `rest`. */
  async run(command: string, ...rest: string[]): Promise<string> {
    const [program = '', ...words] = command.split(' ');
    const args = [`--kubeconfig=${this.#kubeconfig}`, `--namespace=${this.name}`, ...words, ...rest];
    return (await promisify(execFile)(program, args, { maxBuffer: 2 ** 26 })).stdout.trim();
  }

  async create(manifest: object): Promise<void> {
    const args = [`--kubeconfig=${this.#kubeconfig}`, `--namespace=${this.name}`, 'create', '--filename=-'];
    const running = promisify(execFile)('kubectl', args);
    running.child.stdin?.end(JSON.stringify(manifest));
    await running;
  }

  /** Waits until a component has exactly `count` pods, which are ready and run `tag`. No container may have restarted. */
  async ready(component: string, count: number, tag: string): Promise<void> {
    const fields = '{.spec.containers[0].image},{.status.containerStatuses[0].ready},{.metadata.deletionTimestamp}';
    const list = (template: string) =>
      this.run(
        `kubectl get pods -l app.kubernetes.io/component=${component} -o`,
        `jsonpath={range .items[*]}${template} {end}`,
      );
    const isReady = async (): Promise<boolean> => {
      const pods = (await list(fields)).split(' ');
      return pods.length === count && pods.every((pod) => pod.endsWith(`:${tag},true,`));
    };
    await until(`${count} ${component} pods in ${this.name} are ready with ${tag}`, WAIT_MS, isReady, POLL_MS);
    assert.doesNotMatch(await list('{.metadata.name}={.status.containerStatuses[0].restartCount}'), /=[1-9]/);
  }

  ctl(command: string): Promise<string> {
    return this.run(`kubectl exec db-pd-1 -- tessera ctl ${command}`);
  }

  /** Returns the store of a pod, unless it is a tombstone. */
  async store(pod: string): Promise<{ store: { id: number }; status: { region_count?: number } } | undefined> {
    const { stores } = JSON.parse(await this.run('kubectl exec db-pd-1 -- curl -fsS localhost:2379/pd/api/v1/stores'));
    return stores.find(({ store }: { store: { address: string } }) => store.address.startsWith(`${pod}.`));
  }

  /** Waits until PD has moved replicas to the store of a new pod, so that its removal has data to move. */
  async filled(pod: string): Promise<void> {
    const hasReplicas = async () => ((await this.store(pod))?.status.region_count ?? 0) > 0;
    await until(`${pod} has replicas`, WAIT_MS, hasReplicas, POLL_MS);
  }

  /** Deletes a pod and PD's leader with the shortest grace period, after which the kubelet sends SIGKILL. */
  async killWithPdLeader(pod: string): Promise<void> {
    const { name } = JSON.parse(await this.run('kubectl exec db-pd-1 -- curl -fsS localhost:2379/pd/api/v1/leader'));
    await this.run(`kubectl delete pod ${pod} ${name} --grace-period=1`);
  }

  /** Starts the pod that writes to four regions until the namespace is deleted. */
  async startWriter(image: string): Promise<void> {
    await this.ctl('region split --txn 1 2 3');
    const env = [{ name: 'NAMESPACE', value: this.name }];
    // From this directory, Node.js finds the image's globally installed package.
    const writer = { name: 'writer', image, command: RUN_WRITER, workingDir: '/usr/local/lib', env };
    const spec = { containers: [writer], restartPolicy: 'Never', terminationGracePeriodSeconds: 1 };
    await this.create({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'writer' }, spec });
    await this.run(`kubectl wait pod/writer --for=condition=Ready --timeout=${WAIT_MS}ms`);
    await this.ctl('wait');
  }

  async #writes(): Promise<{ key: string; outcome: string; latencyMs: number }[]> {
    return ((await this.run('kubectl logs writer')).match(/^\{"key".*\}$/gm) ?? []).map((line) => JSON.parse(line));
  }

  /** Checks that the writer makes progress, and that all of its acknowledged writes are stored. */
  async check(step: string): Promise<void> {
    const acknowledged = async () => (await this.#writes()).filter(({ outcome }) => outcome === 'ok');
    const before = (await acknowledged()).length;
    await until('the writer makes progress', WAIT_MS, async () => (await acknowledged()).length > before + 10, POLL_MS);
    const expected = await acknowledged();
    const stored = new Set((await this.run('kubectl exec writer --', ...RUN_WRITER, 'read')).split('\n'));
    assert.deepEqual(
      expected.filter(({ key }) => !stored.has(key)),
      [],
      'acknowledged writes are missing',
    );
    const recent = (await this.#writes()).slice(this.#reported);
    this.#reported += recent.length;
    const errors = recent.map(({ outcome }) => outcome).filter((outcome) => outcome !== 'ok');
    const latencyMs = Math.max(...recent.map((write) => write.latencyMs));
    console.log(`ok ${step}: ${expected.length} writes are intact; the slowest took ${latencyMs} ms; errors:`, errors);
  }
}

export async function testChartOnKubelet(target: Target): Promise<void> {
  const { repository, tags } = target;
  const [first, next] = tags;
  const space = new Namespace(target);
  const chart = `${ROOT}/etc/helm/tessera`;
  const upgrade = (values: string) => space.run('helm upgrade db', chart, '--reuse-values', '--set', values);
  const ready = async (stores: number, tag: string): Promise<void> => {
    await space.ready('pd', 3, tag);
    await space.ready('store', stores, tag);
  };

  const values = `image.repository=${repository},image.tag=${first},antiAffinity=preferred,store.minReadySeconds=10`;
  const resources = `pd.resources=${JSON.stringify(PD)},store.resources=${JSON.stringify(STORE)}`;
  await space.run('helm install db', chart, '--create-namespace', '--set', values, '--set-json', resources);
  await ready(3, first);
  const metrics = await space.run('kubectl exec db-store-0 -- curl -fsS localhost:20180/metrics');
  assert.match(metrics, new RegExp(`^tikv_server_memory_quota_bytes ${0.75 * 2 ** 30}$`, 'm'));
  await space.startWriter(`${repository}:${first}`);
  await space.check('helm install');

  await space.killWithPdLeader('db-store-0');
  await ready(3, first);
  await space.check('a store and the PD leader were killed');

  await upgrade(`image.tag=${next}`);
  await ready(3, next);
  await space.check('helm upgrade');

  await upgrade('store.replicas=4');
  await ready(4, next);
  await space.filled('db-store-3');
  await space.check('scale out');

  await space.ctl(`store delete ${(await space.store('db-store-3'))?.store.id}`);
  await until('the store is a tombstone', WAIT_MS, async () => !(await space.store('db-store-3')), POLL_MS);
  await upgrade('store.replicas=3');
  await ready(3, next);
  await space.run('kubectl delete pvc data-db-store-3');
  await space.check('scale in');
  await space.run(`kubectl delete namespace ${space.name}`);
}

/** The Operator must be installed. */
export async function testOperatorOnKubelet(target: Target): Promise<void> {
  const { repository, tags } = target;
  const [first, next] = tags;
  const space = new Namespace(target);
  const patch = (spec: object) => space.run('kubectl patch tidbcluster db --type=merge -p', JSON.stringify({ spec }));
  const ready = async (stores: number, tag: string): Promise<void> => {
    await space.ready('pd', 3, tag);
    await space.ready('tikv', stores, tag);
    await space.run(`kubectl wait tidbcluster/db --for=condition=Ready --timeout=${WAIT_MS}ms`);
  };

  const servers = ({ requests, limits }: typeof PD) => {
    return { baseImage: repository, replicas: 3, requests: { ...requests, storage: '10Gi' }, limits, config: {} };
  };
  const tikv = { ...servers(STORE), readinessProbe: { type: 'tcp' } };
  const spec = { version: first, podSecurityContext: { fsGroup: 1000 }, pd: servers(PD), tikv };
  const metadata = { name: 'db', annotations: { 'tidb.pingcap.com/tikv-min-ready-seconds': '10' } };
  await space.run(`kubectl create namespace ${space.name}`);
  await space.create({ apiVersion: 'pingcap.com/v1alpha1', kind: 'TidbCluster', metadata, spec });
  await ready(3, first);
  await space.startWriter(`${repository}:${first}`);
  await space.check('the Operator created the cluster');

  await space.killWithPdLeader('db-tikv-0');
  await ready(3, first);
  await space.check('a store and the PD leader were killed');

  await patch({ version: next });
  await ready(3, next);
  await space.check('the Operator upgraded PD and the stores');

  await patch({ tikv: { replicas: 4 } });
  await ready(4, next);
  await space.filled('db-tikv-3');
  await space.check('scale out');

  await patch({ tikv: { replicas: 3 } });
  await ready(3, next);
  assert.equal(await space.store('db-tikv-3'), undefined);
  await space.check('scale in');
  await space.run(`kubectl delete namespace ${space.name}`);
}
