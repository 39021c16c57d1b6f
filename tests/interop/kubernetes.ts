/**
 * A Kubernetes control plane on loopback: etcd, the API server, and the controllers that create the pods of a
 * StatefulSet. It has no nodes. Its tools get a private environment, so they cannot reach the developer's cluster.
 */

import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { TestAuthority } from '../support/certificates.ts';
import { unusedPort } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { Process } from '../support/process.ts';

export const KUBERNETES_TOOLS = ['helm', 'kubectl', 'etcd', 'kube-apiserver', 'kube-controller-manager'];
export const NAMESPACE = 'test';
const WAIT_MS = 300_000;

export class ControlPlane implements AsyncDisposable {
  readonly #directory: string;
  readonly #env: NodeJS.ProcessEnv;
  readonly #servers: Process[] = [];

  constructor(directory: string) {
    this.#directory = directory;
    this.#env = { PATH: process.env['PATH'], HOME: directory, KUBECONFIG: join(directory, 'kubeconfig') };
  }

  async start(): Promise<void> {
    const { ca, cert, key } = await (await TestAuthority.create()).issue('kubernetes');
    const [token, port] = [randomUUID(), await unusedPort()];
    const [etcd, peer] = [`http://127.0.0.1:${await unusedPort()}`, `http://127.0.0.1:${await unusedPort()}`];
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
    const command = commandLine.split(/\s+/);
    const logFile = join(this.#directory, `${command[0]}.log`);
    this.#servers.push(new Process(command, { cwd: this.#directory, env: this.#env, logFile }));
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
    for (const server of this.#servers.toReversed()) await server.stop();
  }
}
