/** An operator: a short list of steps for one region, with its origin, reason and progress. */
import { epochOf, type RegionInfo } from '../cluster/region-info.ts';
import { confVerGain, describeStep, type OperatorStep } from './steps.ts';

/** Determines which schedule limit applies. GetOperator also reports it. */
export type OperatorKind =
  'leader' | 'region' | 'replica' | 'hot-region' | 'merge' | 'affinity' | 'split' | 'scatter' | 'admin';

export const Priority = { low: 0, medium: 1, high: 2, urgent: 3 } as const;
export type Priority = (typeof Priority)[keyof typeof Priority];

export type OperatorState = 'running' | 'success' | 'timeout' | 'cancelled' | 'replaced';

export interface OperatorSpec {
  /** The checker, scheduler or command that created it, such as `balance-region` or `admin-transfer-leader`. */
  readonly desc: string;
  /** A short description, such as `mv peer: store [1] to [4]`. */
  readonly brief: string;
  readonly kind: OperatorKind;
  readonly priority: Priority;
  readonly steps: readonly OperatorStep[];
  /** A human-readable reason for the operator. */
  readonly reason: string;
  /** Whether the operator may start even if store limits are reached. */
  readonly unlimited?: boolean;
  /**
   * The passive operator of a pair, which runs on another region and only waits for this one's result. Both start and
   * finish together. A pair counts once against the limit of its kind.
   */
  readonly partner?: { readonly spec: OperatorSpec; readonly region: RegionInfo };
}

/** Returns whether the operator only improves the balance. Every repair displaces it, whatever their priorities are. */
export function isBalancing({ kind, priority }: OperatorSpec): boolean {
  return priority < Priority.urgent && (kind === 'leader' || kind === 'region' || kind === 'hot-region');
}

export class Operator implements OperatorSpec {
  readonly desc: string;
  readonly brief: string;
  readonly kind: OperatorKind;
  readonly priority: Priority;
  readonly steps: readonly OperatorStep[];
  readonly reason: string;
  readonly unlimited: boolean;
  readonly regionId: number;
  /** The region's epoch when the operator was created. */
  readonly epoch: { readonly version: number; readonly confVer: number };
  readonly sizeMib: number;
  readonly createdMs: number;
  state: OperatorState = 'running';
  /** The index of the current step, or `steps.length` when all steps are done. */
  step = 0;
  stepStartedMs: number;
  /** When the current step's command is resent. */
  repeatAtMs = 0;
  finishedMs = 0;
  /** The Unix time at which the operator finished. */
  finishedWallMs = 0;
  /** Why the operator reached its final state. */
  outcome = '';
  /** The other half of a pair. */
  other: Operator | undefined;
  /** Whether the operator only waits for its partner and sends no commands. */
  readonly passive: boolean;

  constructor(spec: OperatorSpec, region: RegionInfo, nowMs: number, passive: boolean) {
    this.passive = passive;
    this.desc = spec.desc;
    this.brief = spec.brief;
    this.kind = spec.kind;
    this.priority = spec.priority;
    this.steps = spec.steps;
    this.reason = spec.reason;
    this.unlimited = spec.unlimited ?? false;
    this.regionId = region.meta.id;
    this.epoch = epochOf(region.meta);
    this.sizeMib = region.stats.approximateSizeMib;
    this.createdMs = nowMs;
    this.stepStartedMs = nowMs;
  }

  get current(): OperatorStep | undefined {
    return this.steps[this.step];
  }

  /** Returns how much of the increase in `conf_ver` this operator's own steps can account for. */
  confVerGain(region: RegionInfo): number {
    let gain = 0;
    for (let i = 0; i <= this.step && i < this.steps.length; i++)
      gain += confVerGain(this.steps[i] as OperatorStep, region);
    return gain;
  }

  /** Describes the operator in one line, in a format close to TiKV PD's. */
  describe(): string {
    const steps = this.steps.map((step, i) => `${i}:{${describeStep(step)}}`).join(', ');
    return (
      `${this.desc} {${this.brief}} (kind:${this.kind}, region:${this.regionId}(${this.epoch.version}, ${this.epoch.confVer}), ` +
      `currentStep:${this.step}, state:${this.state}, steps:[${steps}], reason:${this.reason})`
    );
  }
}
