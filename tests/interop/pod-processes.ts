/**
 * Stands in for the kubelet. It runs the pods of a control plane as local processes, with their arguments, environment,
 * volumes and probes, and reports them as ready. Mount paths, DNS names and ports are mapped to this machine.
 */

import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { get as getHttp } from 'node:http';
import { get as getHttps } from 'node:https';
import { connect } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Finished, Program } from '../integration/program.ts';
import { eventually } from '../support/eventually.ts';
import type { ControlPlane } from './kubernetes.ts';

const FIRST_PORT = Number(process.env['HELM_TEST_PORT'] ?? 27_400);
export const PODS = ['pd', 'store'].flatMap((component) => [0, 1, 2].map((i) => `db-${component}-${i}`));

interface Probe {
  readonly exec?: { readonly command: readonly string[] };
  readonly httpGet?: { readonly path: string; readonly port: string; readonly scheme: string };
  readonly tcpSocket?: { readonly port: string };
}

interface Container {
  readonly args: readonly string[];
  readonly env: readonly { readonly name: string; readonly value?: string }[];
  readonly envFrom?: readonly { readonly secretRef: { readonly name: string } }[];
  readonly ports: readonly { readonly name: string; readonly containerPort: number }[];
  readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string }[];
  readonly startupProbe: Probe;
  readonly livenessProbe: Probe;
  readonly readinessProbe: Probe;
}

export interface Pod {
  readonly metadata: { readonly name: string; readonly uid: string };
  readonly spec: {
    readonly serviceAccountName: string;
    readonly containers: readonly [Container];
    readonly volumes: readonly {
      readonly name: string;
      readonly configMap?: { readonly name: string };
      readonly secret?: { readonly secretName: string };
    }[];
  };
}

interface Running {
  readonly pod: Pod;
  readonly env: Readonly<Record<string, string>>;
  readonly program: Program;
}

const portOf = (pod: string, port: number): number =>
  FIRST_PORT + 2 * PODS.indexOf(pod) + (port === 2379 || port === 20160 ? 0 : 1);

export class PodProcesses implements AsyncDisposable {
  readonly #plane: ControlPlane;
  readonly #directory: string;
  readonly #running = new Map<string, Running>();

  constructor(plane: ControlPlane, directory: string) {
    this.#plane = plane;
    this.#directory = directory;
  }

  /** Starts and replaces processes as the controller creates pods, until both StatefulSets are rolled out. */
  async rollOut(): Promise<void> {
    for (const deadline = Date.now() + 600_000; Date.now() < deadline; await sleep(500)) {
      const { items } = await this.#plane.get<{ items: Pod[] }>('pods');
      const created = items.filter(
        ({ metadata }) => this.#running.get(metadata.name)?.pod.metadata.uid !== metadata.uid,
      );
      for (const pod of created) await this.#start(pod);
      // No server is ready before a quorum of PD members runs.
      if (PODS.some((name) => name.includes('-pd-') && !this.#running.has(name))) continue;
      for (const running of this.#running.values()) await this.#reportReady(running);
      const status = ['rollout', 'status', 'statefulset', '--watch=false'];
      if ((await this.#plane.run('kubectl', ...status)).match(/complete/g)?.length === 2) return;
    }
    assert.fail('the rollout did not finish');
  }

  /** Returns the UIDs of the pods whose processes are running. */
  uids(): string[] {
    return [...this.#running.values()].map(({ pod }) => pod.metadata.uid);
  }

  /** Returns where a path of a pod is on this machine. */
  path(pod: string, path: string): string {
    return join(this.#directory, pod, path);
  }

  /** Runs a `tessera` command as `kubectl exec` would. */
  exec(name: string, [program, ...args]: readonly string[]): Promise<Finished> {
    assert.equal(program, 'tessera');
    const { pod, env } = this.#running.get(name) ?? assert.fail(`${name} is not running`);
    return this.#spawn(pod, env, args).finished;
  }

  async #start(pod: Pod): Promise<void> {
    const { name } = pod.metadata;
    const [container] = pod.spec.containers;
    const stopped = await this.#running.get(name)?.program.stop('SIGTERM');
    assert.equal(stopped?.code ?? 0, 0, stopped?.err);
    for (const { name: volume, mountPath } of container.volumeMounts) {
      const { configMap, secret } = pod.spec.volumes.find((each) => each.name === volume) ?? assert.fail(volume);
      const files = configMap
        ? await this.#data('configmap', configMap.name)
        : await this.#data('secret', secret?.secretName);
      mkdirSync(this.path(name, mountPath), { recursive: true });
      for (const [file, text] of Object.entries(files)) {
        writeFileSync(this.path(name, join(mountPath, file)), configMap ? this.#localize(text, pod) : text);
      }
    }
    const env: Record<string, string> = {};
    for (const { secretRef } of container.envFrom ?? []) Object.assign(env, await this.#data('secret', secretRef.name));
    // The variables without a value are the names of the pod and of its node.
    for (const { name: variable, value = name } of container.env) env[variable] = value;
    const args = container.args.map((arg) => arg.replace(/\$\((\w+)\)/g, (_, key) => env[key] ?? assert.fail(key)));
    this.#running.set(name, { pod, env, program: this.#spawn(pod, env, args) });
  }

  async #data(kind: 'configmap' | 'secret', name: string | undefined): Promise<Record<string, string>> {
    if (name === undefined) return {};
    const { data } = await this.#plane.get<{ data: Record<string, string> }>(kind, name);
    if (kind === 'configmap') return data;
    return Object.fromEntries(Object.entries(data).map(([key, value]) => [key, atob(value)]));
  }

  #spawn(pod: Pod, env: Running['env'], args: readonly string[]): Program {
    const variables = Object.entries(env).map(([name, value]) => `${name}=${this.#localize(value, pod)}`);
    return new Program(
      args.map((arg) => this.#localize(arg, pod)),
      ['env', '-i', ...variables],
    );
  }

  /** A path is mapped only if it is on a mounted volume, so a missing mount makes the server fail. */
  #localize(text: string, { metadata: { name }, spec }: Pod): string {
    const mounts = spec.containers[0].volumeMounts.map(({ mountPath }) => mountPath).join('|');
    return text
      .replace(new RegExp(`(?<=^|[="])(${mounts})(?=/)`, 'g'), (path) => this.path(name, path))
      .replace(/(?:0\.0\.0\.0|localhost):(\d+)/g, (_, port) => `127.0.0.1:${portOf(name, Number(port))}`)
      .replace(/(db-\w+-\d)\.db-\w+-peer\.test\.svc:(\d+)/g, (_, to, port) => `127.0.0.1:${portOf(to, Number(port))}`);
  }

  readonly #reported = new Set<Pod>();

  async #reportReady({ pod, program }: Running): Promise<void> {
    if (this.#reported.has(pod)) return;
    const [{ startupProbe, livenessProbe, readinessProbe }] = pod.spec.containers;
    await program.waitFor(/^ready:/m);
    for (const probe of [startupProbe, livenessProbe, readinessProbe]) await eventually(() => this.#probe(pod, probe));
    const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime: new Date().toISOString() }];
    const patch = JSON.stringify({ status: { phase: 'Running', conditions } });
    await this.#plane.run('kubectl', 'patch', 'pod', pod.metadata.name, '--subresource=status', '--patch', patch);
    this.#reported.add(pod);
  }

  async #probe({ metadata: { name }, spec }: Pod, { exec, httpGet, tcpSocket }: Probe): Promise<void> {
    if (exec !== undefined) {
      const { code, err } = await this.exec(name, exec.command);
      return assert.equal(code, 0, err);
    }
    const named = spec.containers[0].ports.find((each) => each.name === (httpGet ?? tcpSocket)?.port) ?? assert.fail();
    const address = { host: '127.0.0.1', port: portOf(name, named.containerPort) };
    await new Promise<void>((resolve, reject) => {
      if (httpGet === undefined) {
        const socket = connect(address, () => socket.end(resolve)).on('error', reject);
        return;
      }
      // Like the kubelet, this probe neither presents nor verifies a certificate.
      const options = { ...address, path: httpGet.path, agent: false, rejectUnauthorized: false };
      (httpGet.scheme === 'HTTPS' ? getHttps : getHttp)(options, (response) => {
        const { statusCode } = response.resume();
        if (statusCode === 200) resolve();
        else reject(new Error(`${name} responded to ${httpGet.path} with ${statusCode}`));
      }).on('error', reject);
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#running.values()].map(({ program }) => program.stop('SIGKILL')));
  }
}
