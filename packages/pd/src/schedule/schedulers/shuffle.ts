/** Schedulers that move leaders, move peers and merge regions at random, for stress tests. */
import type { RegionInfo } from '../../cluster/region-info.ts';
import { isHealthy } from '../../cluster/region-peers.ts';
import { rejectsAnyMerge } from '../checkers/merge-checker.ts';
import { planMerge } from '../merge.ts';
import { planMove } from '../move.ts';
import { Priority } from '../operator.ts';
import {
  below,
  leaderCandidates,
  peerCandidates,
  pickRegion,
  type Run,
  type Scheduler,
  type SchedulerConfig,
  SchedulerError,
  transferLeader,
} from './scheduler.ts';

export const SHUFFLE_LEADER = 'shuffle-leader-scheduler';
export const SHUFFLE_REGION = 'shuffle-region-scheduler';
export const RANDOM_MERGE = 'random-merge-scheduler';

const ROLES = ['leader', 'follower', 'learner'] as const;
type Role = (typeof ROLES)[number];

const LEADS_NONE = 'the selected store leads no schedulable region';

/** Picks a schedulable region whose leader is on a randomly chosen store. */
function pickLed(run: Run): RegionInfo | undefined {
  const { stores } = run.view;
  const store = stores[below(run.random, Math.max(1, stores.length))];
  const region = store === undefined ? undefined : pickRegion(run, store.id, 'leader');
  return region !== undefined && run.free(region) ? region : undefined;
}

export class ShuffleLeader implements Scheduler {
  readonly name = SHUFFLE_LEADER;
  readonly kind = 'leader';
  readonly config = {};

  run(run: Run): string {
    const { view, random } = run;
    const region = pickLed(run);
    if (region === undefined) return LEADS_NONE;
    const targets = leaderCandidates(view, region);
    const target = targets[below(random, Math.max(1, targets.length))];
    if (target === undefined) return `region ${region.meta.id} has no follower that can become the leader`;
    const about = { priority: Priority.low, reason: 'shuffled' };
    return run.add(transferLeader('shuffle-leader', region, target, about), region) ?? '';
  }
}

export class ShuffleRegion implements Scheduler {
  readonly name = SHUFFLE_REGION;
  readonly kind = 'region';
  /** The roles of the peers that may be moved. */
  #roles: readonly Role[] = ROLES;

  get config(): SchedulerConfig {
    return { ranges: [{ 'start-key': '', 'end-key': '' }], roles: this.#roles };
  }

  configure({ roles = this.#roles }: SchedulerConfig): void {
    if (!Array.isArray(roles)) throw new SchedulerError(`roles must be a list of ${ROLES.join(', ')}`);
    const unknown = roles.findIndex((role) => !ROLES.includes(role));
    if (unknown >= 0) throw new SchedulerError(`invalid role:${JSON.stringify(roles[unknown]).replaceAll('"', '')}`);
    this.#roles = ROLES.filter((role) => roles.includes(role));
  }

  run(run: Run): string {
    const { view, random } = run;
    const source = view.stores[below(random, Math.max(1, view.stores.length))];
    if (source === undefined) return 'there are no stores';
    const roles = this.#roles.filter((role) => view.tree.byStore.regionsOf(source.id, role).length > 0);
    const role = roles[below(random, Math.max(1, roles.length))];
    const region = role === undefined ? undefined : pickRegion(run, source.id, role);
    if (region === undefined || !run.free(region)) return 'the selected store has no schedulable region';
    if (!isHealthy(region) || !view.isComplete(region)) return `region ${region.meta.id} is not healthy`;
    const seat = view.seatOf(region, source.id);
    if (seat === undefined) return `no rule requires the peer of region ${region.meta.id} on store ${source.id}`;
    const targets = peerCandidates(view, region, source, seat, view.stores);
    const target = targets[below(random, Math.max(1, targets.length))];
    if (target === undefined) return `region ${region.meta.id} has no eligible target store`;
    const steps = planMove(view, region, source.id, target.id);
    if (typeof steps === 'string') return steps;
    const brief = `mv peer: store [${source.id}] to [${target.id}]`;
    const spec = {
      desc: 'shuffle-region',
      brief,
      kind: 'region',
      priority: Priority.low,
      steps,
      reason: 'shuffled',
    } as const;
    return run.add(spec, region) ?? '';
  }
}

/** Merges random regions, regardless of their size and of recent splits. */
export class RandomMerge implements Scheduler {
  readonly name = RANDOM_MERGE;
  readonly kind = 'merge';
  readonly config = {};

  run(run: Run): string {
    const { view, random } = run;
    const region = pickLed(run);
    if (region === undefined) return LEADS_NONE;
    const after = view.tree.after(region);
    const before = view.config['schedule.enable-one-way-merge'] ? undefined : view.tree.previousOf(region.startKey);
    const target = below(random, 2) === 0 ? (before ?? after) : (after ?? before);
    if (target === undefined) return `region ${region.meta.id} has no neighbour`;
    const refusal = rejectsAnyMerge(view, region, target);
    if (refusal !== undefined) return `region ${region.meta.id} is not merged: ${refusal}`;
    const about = { desc: 'random-merge', kind: 'merge', priority: Priority.low, reason: 'shuffled' } as const;
    const spec = planMerge(view, region, target, about);
    return typeof spec === 'string' ? spec : (run.add(spec, region) ?? '');
  }
}
