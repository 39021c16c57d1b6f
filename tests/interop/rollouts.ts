/**
 * Checks which pods the real StatefulSet controller stops in an upgrade, with the default values of the chart and of the
 * plain manifest. No server runs: the test reports the readiness of the pods, as a kubelet would.
 */

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '../support/eventually.ts';
import type { ControlPlane } from './kubernetes.ts';

/** How long the controller gets to stop a pod that it must not stop. It takes milliseconds for one that it may stop. */
const GRACE_MS = 5000;
const HOUR_MS = 3_600_000;

interface PodView {
  readonly metadata: { readonly name: string };
  readonly spec: { readonly containers: readonly [{ readonly image: string }] };
}

class Pods {
  readonly #plane: ControlPlane;
  readonly #set: string;

  constructor(plane: ControlPlane, statefulSet: string) {
    this.#plane = plane;
    this.#set = statefulSet;
  }

  async #list(): Promise<PodView[]> {
    const { items } = await this.#plane.get<{ items: PodView[] }>('pods');
    return items.filter(({ metadata }) => metadata.name.startsWith(this.#set));
  }

  async report(ordinal: number, isReady: boolean, agoMs = 0): Promise<void> {
    const lastTransitionTime = new Date(Date.now() - agoMs).toISOString();
    const conditions = [{ type: 'Ready', status: isReady ? 'True' : 'False', lastTransitionTime }];
    const patch = JSON.stringify({ status: { phase: 'Running', conditions } });
    await this.#plane.run('kubectl', 'patch', 'pod', `${this.#set}-${ordinal}`, '--subresource=status', '-p', patch);
  }

  /** Reports all three pods as ready for a long time. */
  async start(): Promise<void> {
    for (const ordinal of [0, 1, 2]) await eventually(() => this.report(ordinal, true, HOUR_MS));
  }

  /** Waits until these pods have the new image, and checks that no other pod follows. */
  async upgraded(...ordinals: readonly number[]): Promise<void> {
    const check = async (): Promise<void> => {
      const isNew = (await this.#list()).map(({ spec }) => spec.containers[0].image.endsWith(':new'));
      assert.deepEqual(
        isNew,
        [0, 1, 2].map((ordinal) => ordinals.includes(ordinal)),
        this.#set,
      );
    };
    await eventually(check);
    await sleep(GRACE_MS);
    await check();
  }
}

async function checkStores(stores: Pods, upgrade: () => Promise<unknown>): Promise<void> {
  await stores.start();
  await stores.report(0, false);
  await upgrade();
  await stores.upgraded();
  await stores.report(0, true, HOUR_MS);
  await stores.upgraded(2);
  // The next store waits for minReadySeconds.
  await stores.report(2, true);
  await stores.upgraded(2);
  await stores.report(2, true, HOUR_MS);
  await stores.upgraded(1, 2);
}

export async function checkRollouts(plane: ControlPlane, chart: string, manifest: string): Promise<void> {
  await plane.run('kubectl', 'apply', '--filename', manifest);
  await checkStores(new Pods(plane, 'tessera-store'), () =>
    plane.run('kubectl', 'set', 'image', 'statefulset/tessera-store', 'store=tessera:new'),
  );

  await plane.run('helm', 'install', 'db', chart);
  const upgrade = (values: string): Promise<string> =>
    plane.run('helm', 'upgrade', 'db', chart, '--reuse-values', `--set=${values}`);
  const members = new Pods(plane, 'db-pd');
  await members.start();
  await members.report(0, false);
  await assert.rejects(upgrade('image.tag=new'), /db-pd-0 is not ready.*--set pd\.ignoreDown=db-pd-0/);
  await upgrade('store.minReadySeconds=61');
  await members.upgraded();
  await checkStores(new Pods(plane, 'db-store'), () => upgrade('image.tag=new,pd.ignoreDown=db-pd-0'));
  await members.upgraded(2);
  // The controller replaces the last member first, so an upgrade can repair that one without a risk.
  await members.report(0, true, HOUR_MS);
  await upgrade('image.tag=other,pd.ignoreDown=');
}
