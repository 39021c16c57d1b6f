/** Executes one run and returns its result. An unhandled rejection or a failed assertion fails the run. */
// biome-ignore lint/style/noRestrictedImports: promises that nobody waits for are told of here only
import process from 'node:process';
import { AssertionError, listenToProbes } from '@tessera/base';
import { forgetTimeouts } from '@tessera/grpc';
import { EmbeddedRun } from '../app/embedded-run.ts';
import { watchCampaigns } from '../checks/campaigns.ts';
import { CheckFailure } from '../checks/check-failure.ts';
import { watchCommits } from '../checks/commits.ts';
import { Cluster } from '../clusters/cluster.ts';
import { ProductCluster } from '../clusters/product-cluster.ts';
import { drawScenario } from '../scenarios/draw-scenario.ts';
import type { Scenario } from '../scenarios/scenario.ts';
import { SCENARIOS, type ScenarioName } from '../scenarios/scenarios.ts';
import { Draws } from './draws.ts';
import { formatIds, type PlanItem, USUAL_SECONDS } from './plan.ts';
import type { RunOptions } from './planned-run.ts';
import { useThresholds } from './thresholds.ts';

export type { RunOptions } from './planned-run.ts';

/** A run of the whole product with all costly choices takes several times as long as one with a few. */
const COSTLY_SHARES = [0.05, 0.05, 0.05, 0.1, 0.1, 0.1, 0.2, 0.2, 0.3, 0.5, 1];

export interface RunResult {
  readonly failure: unknown;
  /** Two runs of the same seed have the same summary. */
  readonly summary: string;
  readonly trace: readonly string[];
  readonly plan: readonly PlanItem[];
  readonly virtualMs: number;
  /** The thresholds, settings and features that the seed has drawn. */
  readonly drawn: ReadonlyMap<string, unknown>;
  readonly probes: ReadonlySet<string>;
}

/** The length of a run for which none is given. Many short runs find more than a few long ones, but some bugs need time. */
export function secondsOf(scenario: ScenarioName, seed: number): number {
  const { isDrawn }: Scenario = SCENARIOS[scenario];
  if (isDrawn !== true) return USUAL_SECONDS;
  const draws = new Draws(scenario, seed);
  return draws.maybe('long run', 0.1, [6, 10, USUAL_SECONDS]) ?? draws.pick('seconds', [2, 3, 4]);
}

export async function runOnce(options: RunOptions): Promise<RunResult> {
  // A run must not depend on those before it in this process.
  forgetTimeouts();
  const given: Scenario = SCENARIOS[options.scenario];
  const draws = new Draws(options.scenario, options.seed, given.isDrawn && given.product ? COSTLY_SHARES : undefined);
  const scenario = drawScenario(given, draws, options.seconds);
  const share = draws.costly('share of drawn thresholds', 0.15, scenario.thresholdShares);
  const isHurried = (name: string): boolean => scenario.hurried?.some((file) => name.includes(`/${file} `)) === true;
  using _ = useThresholds(({ name, values }) => draws.maybe(name, isHurried(name) ? 0.8 : share, values));
  const run = { ...options, scenario, draws };
  const Kind = scenario.isEmbedded === true ? EmbeddedRun : scenario.product ? ProductCluster : Cluster;
  const cluster = new Kind(run);
  const probes = new Set<string>();
  listenToProbes((name) => probes.add(name));
  const onStray = (error: unknown): void => cluster.fail(error);
  process.on('unhandledRejection', onStray);
  const stopWatching = watchAssertions(onStray);
  using _commits = watchCommits(onStray);
  using _campaigns = watchCampaigns(onStray);
  let failure: unknown;
  let summary = '';
  const undo = options.mutant?.apply?.();
  try {
    summary = await cluster.run();
  } catch (error) {
    failure = error;
  } finally {
    undo?.();
    stopWatching();
    listenToProbes(undefined);
    process.off('unhandledRejection', onStray);
  }
  const { trace, plan, scheduler } = cluster;
  return { failure, summary, trace: trace.lines, plan, virtualMs: scheduler.nowMs, drawn: draws.made, probes };
}

/**
 * Calls `onFailure` for every assertion that fails, until the returned function is called. The product catches some: one
 * in a request handler fails only that request, and one in a change feed only that feed.
 */
export function watchAssertions(onFailure: (error: Error) => void): () => void {
  // A constructor looks up its parent each time that it runs.
  Object.setPrototypeOf(
    AssertionError,
    class extends Error {
      constructor(message: string) {
        super(message);
        onFailure(this);
      }
    },
  );
  return () => Object.setPrototypeOf(AssertionError, Error);
}

/** Identifies a failure by its violated guarantee, or by its message without numbers. */
export function failureKind(failure: unknown): string {
  if (failure instanceof CheckFailure) return failure.kind;
  return failure instanceof Error
    ? failure.message.replace(/[0-9a-f]*\d[0-9a-f]*/g, '#').slice(0, 60)
    : String(failure);
}

export function replayLine({ seed, scenario, seconds, keep }: RunOptions): string {
  const only = keep === undefined ? '' : ` --keep ${formatIds([...keep].sort((a, b) => a - b))}`;
  return `npm run sim -- ${seed} --scenario ${scenario} --seconds ${seconds}${only}`;
}
