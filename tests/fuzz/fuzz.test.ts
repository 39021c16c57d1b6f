/** The quick, seeded run of the fuzzer: every gRPC method and HTTP route of the store and PD is called. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runEpisode } from './episode.ts';
import { isPeerTarget, TARGETS, type Target } from './targets.ts';

/** No machine is this slow: the bound catches an endless loop only. Long runs use a tight one. */
const ITERATION_MS_MAX = 60_000;

const ordinary = TARGETS.filter(({ isPrivileged }) => !isPrivileged);
const privileged = TARGETS.filter(({ isPrivileged }) => isPrivileged);
const EPISODES = {
  'methods and routes of ordinary users': ordinary,
  'privileged methods and routes of a store': privileged.filter(({ server }) => server === 'store'),
  'privileged methods and routes of PD': privileged.filter((one) => one.server === 'pd' && !isPeerTarget(one)),
  'methods on the peer port of PD': Array.from({ length: 5 }, () => TARGETS.filter(isPeerTarget)).flat(),
};

for (const [name, targets] of Object.entries(EPISODES)) {
  test(`fuzzer: the cluster survives the ${name}`, async () => {
    const sequence = targets.flatMap((target): Target[] => (target.kind === 'grpc' ? [target, target] : [target]));
    const report = await runEpisode({ seed: 2, sequence, iterationMsMax: ITERATION_MS_MAX, repeatsMax: 1000 });
    assert.ok(report.accepted > report.requests / 4, `only ${report.accepted} of ${report.requests} were accepted`);
  });
}
