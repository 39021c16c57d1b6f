/**
 * A Kubernetes control plane on loopback: etcd, the API server, and the controllers that create the pods of a
 * StatefulSet. It has no nodes. Its tools get a private environment, so they cannot reach the developer's cluster.
 */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, openSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { freePort } from '../../bench/harness/server-process.ts';
import { TestAuthority } from '../support/certificates.ts';

export const KUBERNETES_TOOLS = ['helm', 'kubectl', 'etcd', 'kube-apiserver', 'kube-controller-manager'];
export const NAMESPACE = 'test';
const WAIT_MS = 300_000;

/** Repeats `attempt` until it resolves, and rejects with its last error after five minutes. */
export async function eventually<T>(attempt: () => Promise<T>): Promise<T> {
  for (const deadline = Date.now() + WAIT_MS; ; await sleep(500)) {
    try {
      return await attempt();
    } catch (error) {
      if (Date.now() > deadline) throw error;
    }
  }
}

export class ControlPlane implements AsyncDisposable {
  readonly #directory: string;
  readonly #env: NodeJS.ProcessEnv;
  readonly #servers: ChildProcess[] = [];

  constructor(directory: string) {
    this.#directory = directory;
    this.#env = { PATH: process.env['PATH'], HOME: directory, KUBECONFIG: join(directory, 'kubeconfig') };
  }

  async start(): Promise<void> {
    const { ca, cert, key } = await (await TestAuthority.create()).issue('kubernetes');
    const [token, port] = [randomUUID(), await freePort()];
    const [etcd, peer] = [`http://127.0.0.1:${await freePort()}`, `http://127.0.0.1:${await freePort()}`];
    const kubeconfig = {
      clusters: [{ name: 'local', cluster: { server: `https://127.0.0.1:${port}`, 'certificate-authority': 'ca' } }],
      users: [{ name: 'admin', user: { token } }],
      contexts: [{ name: 'local', context: { cluster: 'local', user: 'admin', namespace: NAMESPACE } }],
      'current-context': 'local',
    };
    const tokens = `${token},admin,admin,system:masters\n`;
    for (const [name, data] of Object.entries({ ca, cert, key, tokens, kubeconfig: JSON.stringify(kubeconfig) })) {
      writeFileSync(join(this.#directory, name), data ?? '', { mode: 0o600 });
    }
    this.#serve(
      `etcd --listen-client-urls=${etcd} --advertise-client-urls=${etcd} --listen-peer-urls=${peer}
       --initial-advertise-peer-urls=${peer} --initial-cluster=default=${peer}`,
    );
    this.#serve(
      `kube-apiserver --etcd-servers=${etcd} --bind-address=127.0.0.1 --secure-port=${port}
       --advertise-address=127.0.0.1 --endpoint-reconciler-type=none --service-cluster-ip-range=10.96.0.0/24
       --tls-cert-file=cert --tls-private-key-file=key --token-auth-file=tokens --authorization-mode=RBAC
       --service-account-issuer=test --service-account-key-file=cert --service-account-signing-key-file=key`,
    );
    await eventually(() => this.run('kubectl', 'get', '--raw=/readyz'));
    this.#serve(
      `kube-controller-manager --kubeconfig=kubeconfig --secure-port=0 --leader-elect=false
       --controllers=statefulset,serviceaccount,garbagecollector`,
    );
    await this.run('kubectl', 'create', 'namespace', NAMESPACE);
    await eventually(() => this.run('kubectl', 'get', 'serviceaccount', 'default'));
  }

  #serve(commandLine: string): void {
    const [program = '', ...args] = commandLine.split(/\s+/);
    const log = openSync(join(this.#directory, `${program}.log`), 'w');
    this.#servers.push(spawn(program, args, { cwd: this.#directory, env: this.#env, stdio: ['ignore', log, log] }));
    closeSync(log);
  }

  /** Runs a tool against this cluster, and returns its output. */
  async run(program: 'helm' | 'kubectl', ...args: readonly string[]): Promise<string> {
    const options = { cwd: this.#directory, env: this.#env, timeout: WAIT_MS, maxBuffer: 2 ** 24 };
    return (await promisify(execFile)(program, args, options)).stdout;
  }

  async get<T>(...what: readonly string[]): Promise<T> {
    return JSON.parse(await this.run('kubectl', 'get', ...what, '--output=json')) as T;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const server of this.#servers.toReversed()) {
      if (server.kill('SIGKILL')) await once(server, 'exit');
    }
  }
}
