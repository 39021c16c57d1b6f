/** Executes one run and returns its result. An unhandled rejection or a failed assertion fails the run. */
// biome-ignore lint/style/noRestrictedImports: promises that nobody waits for are told of here only
import process from 'node:process';
import { AssertionError } from '@tessera/base';
import { forgetTimeouts } from '@tessera/grpc';
import { CheckFailure } from '../checks/check-failure.ts';
import { Cluster } from '../clusters/cluster.ts';
import { ProductCluster } from '../clusters/product-cluster.ts';
import { SCENARIOS } from '../scenarios/scenarios.ts';
import { formatIds, type PlanItem } from './plan.ts';
import type { RunOptions } from './simulation.ts';

export type { RunOptions } from './simulation.ts';

export interface RunResult {
  readonly failure: unknown;
  /** Two runs of the same seed have the same summary. */
  readonly summary: string;
  readonly trace: readonly string[];
  readonly plan: readonly PlanItem[];
  readonly virtualMs: number;
}

export async function runOnce(options: RunOptions): Promise<RunResult> {
  // A run must not depend on those before it in this process.
  forgetTimeouts();
  const { product } = SCENARIOS[options.scenario];
  const cluster = product ? new ProductCluster(options) : new Cluster(options);
  const onStray = (error: unknown): void => cluster.fail(error);
  process.on('unhandledRejection', onStray);
  const stopWatching = watchAssertions(onStray);
  let failure: unknown;
  let summary = '';
  try {
    summary = await cluster.run();
  } catch (error) {
    failure = error;
  } finally {
    stopWatching();
    process.off('unhandledRejection', onStray);
  }
  const { trace, plan, scheduler } = cluster;
  return { failure, summary, trace: trace.lines, plan, virtualMs: scheduler.nowMs };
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
