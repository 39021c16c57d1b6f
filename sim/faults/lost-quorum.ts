/**
 * Two of three stores are permanently lost under load, and the operator runs online unsafe recovery. The survivor belongs
 * to every quorum between the two losses, so the recovery must keep every acknowledged write and all checks stay on.
 */
import { ignoreFault, must, Prng } from '@tessera/base';
import type { Client } from '@tessera/client';
import { requestPd } from '@tessera/client/channels';
import { CheckFailure } from '../checks/check-failure.ts';
import type { ProductStore } from '../clusters/product-nodes.ts';
import { CLIENTS, LIVENESS_MS, type PlannedRun } from '../runner/planned-run.ts';

const ROUTE = '/pd/api/v1/admin/unsafe/remove-failed-stores';
const CALL_EVERY_MS = 50;
const POLL_MS = 1000;

export interface LosingCluster {
  readonly run: PlannedRun;
  readonly operator: Client;
  readonly stores: readonly ProductStore[];
  /** Starts a call of the workload, or sometimes a split. */
  act(prng: Prng, client: number): void;
  lose(store: ProductStore): void;
}

/** Whether every replica of `store` has applied an entry of the term of a leader among `alive`. */
function followsSurvivors({ store }: ProductStore, alive: readonly ProductStore[]): boolean {
  return [...(store?.peers.values() ?? [])].every(({ region, applied }) =>
    alive.some((other) => {
      const leader = other.store?.peers.get(region.id);
      return leader?.isLeader === true && leader.appliedTerm === leader.term && applied >= leader.applied;
    }),
  );
}

export async function loseQuorum({ run, operator, stores, act, lose }: LosingCluster): Promise<void> {
  const { prng } = run;
  const until = async (what: string, isDone: () => Promise<boolean>): Promise<void> => {
    const endMs = run.scheduler.nowMs + LIVENESS_MS;
    while ((await run.wait(isDone().catch(ignoreFault))) !== true) {
      if (run.scheduler.nowMs > endMs) throw new CheckFailure('liveness', `${what} in ${LIVENESS_MS} ms`);
      act(new Prng(prng.u32()), prng.int(0, CLIENTS));
      await run.pass(POLL_MS);
    }
  };
  const first = prng.pick(stores);
  const alive = stores.filter((store) => store !== first);
  const second = prng.pick(alive);
  const failed = [first, second].map(({ store }) => must(store, 'the cluster has healed').storeId);
  lose(first);
  await until('two stores do not catch up', async () => alive.every((store) => followsSurvivors(store, alive)));
  for (let calls = prng.int(0, 30); calls > 0; calls--) {
    act(new Prng(prng.u32()), prng.int(0, CLIENTS));
    await run.pass(prng.int(0, CALL_EVERY_MS));
  }
  lose(second);
  await until('PD does not start the recovery', async () => {
    return (await requestPd(operator, 'POST', ROUTE, { stores: failed })).status === 200;
  });
  await until('the recovery does not finish', async () => {
    return /Finished/.test((await requestPd(operator, 'GET', `${ROUTE}/show`)).text);
  });
}
