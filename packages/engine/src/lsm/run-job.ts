/** Runs a flush, compaction or long read in a helper thread. */
import { InlineHelpers, isOutOfDescriptors, type Job, type JobCall } from '@tessera/env';
import type { ResolvedOptions } from './options.ts';

/**
 * A job that runs out of file descriptors is repeated on the event loop, because only there can the disk close cached
 * files or wait for a descriptor.
 */
export async function runJob<I, O>(
  { disk, helpers, tasks }: ResolvedOptions,
  job: Job<I, O>,
  input: I,
  call: JobCall,
): Promise<O> {
  try {
    return await helpers.run(job, input, call);
  } catch (error) {
    if (!isOutOfDescriptors(error)) throw error;
    await disk.giveBack();
    return await new InlineHelpers(tasks).run(job, input, call);
  }
}
