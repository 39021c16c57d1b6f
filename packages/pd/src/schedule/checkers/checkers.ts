/**
 * The checkers, each of which can be paused. They run in the order of PD's
 * `pkg/schedule/checker/checker_controller.go`, which has no store-group checker.
 */
import type { RegionInfo } from '../../cluster/region-info.ts';
import type { View } from '../view.ts';
import { checkAffinity } from './affinity-checker.ts';
import { checkGroup } from './group-checker.ts';
import { checkJoint } from './joint-checker.ts';
import { checkLearner } from './learner-checker.ts';
import { checkMerge } from './merge-checker.ts';
import { checkReplicas } from './replica-checker.ts';
import { checkRules } from './rule-checker.ts';
import { checkSplit } from './split-checker.ts';
import type { Checker, Verdict } from './verdict.ts';

const CHECKERS = {
  'joint-state': checkJoint,
  split: checkSplit,
  learner: checkLearner,
  replica: checkReplicas,
  rule: checkRules,
  affinity: checkAffinity,
  'store-group': checkGroup,
  merge: checkMerge,
} as const satisfies Record<string, Checker>;

const NAMES: readonly string[] = Object.keys(CHECKERS);
/** The checkers that replace the rule checker for regions that have only the default rule (`max-replicas`). */
const PLAIN: readonly string[] = ['learner', 'replica'];

export interface CheckerResult {
  readonly checker: string;
  readonly verdict: NonNullable<Verdict>;
}

export class Checkers {
  readonly #pausedUntilMs = new Map<string, number>();

  static isName(name: string): boolean {
    return NAMES.includes(name);
  }

  static get names(): readonly string[] {
    return NAMES;
  }

  pause(name: string, untilMs: number): void {
    this.#pausedUntilMs.set(name, untilMs);
  }

  /** Returns the monotonic time until which the checker is paused, or 0 if it is not paused. */
  pausedUntilMs(name: string, nowMs: number): number {
    const untilMs = this.#pausedUntilMs.get(name) ?? 0;
    return untilMs > nowMs ? untilMs : 0;
  }

  /**
   * HOT: almost always returns undefined. Otherwise returns the finding of the first checker that has one. A blocked
   * checker (for example, with too few stores for the configured replicas) does not prevent a merge.
   */
  check(view: View, region: RegionInfo): CheckerResult | undefined {
    let found: CheckerResult | undefined;
    const isPlain = view.isPlain(region);
    for (const checker in CHECKERS) {
      if (found !== undefined && checker !== 'merge') continue;
      if (isPlain ? checker === 'rule' : PLAIN.includes(checker)) continue;
      if (checker === 'merge' && view.isLeftAlone(region)) continue;
      if (this.#pausedUntilMs.size > 0 && this.pausedUntilMs(checker, view.nowMs) > 0) continue;
      const verdict = CHECKERS[checker as keyof typeof CHECKERS](view, region);
      if (verdict === undefined) continue;
      if (typeof verdict !== 'function') return { checker, verdict };
      found ??= { checker, verdict };
    }
    return found;
  }
}
