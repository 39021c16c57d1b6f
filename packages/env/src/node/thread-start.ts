/** The options with which all worker threads are started. */
import { getCompileCacheDir } from 'node:module';
import type { WorkerOptions } from 'node:worker_threads';

export function startOfThread(): Pick<WorkerOptions, 'env' | 'execArgv'> {
  const directory = getCompileCacheDir();
  return {
    // Share the process's compile cache, which saves each thread a third of a second and 20 MB.
    env: { ...process.env, ...(directory === undefined ? {} : { NODE_COMPILE_CACHE: directory }) },
    // A worker that runs a file rejects the `--input-type` of `node -e`, so pass no flags. Otherwise they are
    // inherited.
    ...(process.execArgv.some((flag) => flag.startsWith('--input-type')) ? { execArgv: [] } : {}),
  };
}
