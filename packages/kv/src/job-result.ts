/** Waits for the result of a job by polling. The interval grows, so a short job is noticed soon, and a long one costs few reads. */

import { AbortedError, DeadlineExceededError, InvalidArgumentError } from '@tessera/client';
import { sleep } from '@tessera/env';
import { holdProcess } from '@tessera/env/application';
import type { JobInfo, JobStore } from '@tessera/kv-format';
import { JobResultError } from './errors.ts';
import { show } from './options.ts';
import type { Context } from './scope.ts';

/** Options of {@link Queue.result}. */
export interface ResultOptions {
  /** The maximum time to wait, after which the call rejects with {@link DeadlineExceededError}. The job remains. Default: no limit. */
  readonly timeoutMs?: number | undefined;
  /** The maximum interval between two checks. Default: 250 ms. */
  readonly pollMs?: number | undefined;
  /** Aborts the waiting, but not the job. */
  readonly signal?: AbortSignal | undefined;
}

const FIRST_POLL_MS = 2;

export async function waitForResult(
  { clock, closing }: Context,
  store: JobStore,
  id: string,
  get: () => Promise<JobInfo<unknown> | undefined>,
  { timeoutMs = Infinity, pollMs = 250, signal }: ResultOptions,
): Promise<unknown> {
  const subject = `job ${id} of the queue ${show(store.name)}`;
  const endMs = clock.monotonicMs() + timeoutMs;
  const stop = signal === undefined ? closing : AbortSignal.any([closing, signal]);
  for (let pauseMs = FIRST_POLL_MS; ; pauseMs *= 1.5) {
    closing.throwIfAborted();
    if (signal?.aborted) throw new AbortedError(`the wait for ${subject} was aborted`, { cause: signal.reason });
    const job = await get();
    if (job?.state === 'completed') return job.result;
    if (job === undefined || job.state === 'dead') throw new JobResultError(subject, job && (job.error ?? ''));
    if (!store.keepsResult(job))
      throw new InvalidArgumentError(
        `result: ${subject} will be deleted when it completes; enqueue it with keepCompletedMs`,
      );
    const leftMs = endMs - clock.monotonicMs();
    if (leftMs <= 0) throw new DeadlineExceededError(`${subject} is still ${job.state} after ${timeoutMs} ms`);
    // The next check must not miss a result that is kept only briefly.
    const keptMs = job.keepCompletedMs ?? store.policy.keepCompletedMs;
    await holdProcess(sleep(clock, Math.min(pauseMs, pollMs, leftMs, keptMs / 2), stop)).catch(() => {});
  }
}
