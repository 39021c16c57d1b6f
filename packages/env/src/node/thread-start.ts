/** The options and the priority with which worker threads are started. */
import { readlinkSync } from 'node:fs';
import nodeModule from 'node:module';
import { setPriority } from 'node:os';
import { basename } from 'node:path';
import type { WorkerOptions } from 'node:worker_threads';

/**
 * A thread runs only Tessera's code, so it inherits no flags: the application's preloads and loaders would run again in
 * it. The exceptions are Yarn Plug'n'Play, whose loader provides our files, and the permission model, which must keep
 * applying.
 */
export function startOfThread(): Pick<WorkerOptions, 'env' | 'execArgv'> {
  // `node --watch` would make the thread send a message for each module that it loads.
  const { NODE_OPTIONS, WATCH_REPORT_DEPENDENCIES: _, ...variables } = process.env;
  const directory = nodeModule.getCompileCacheDir?.();
  // Share the process's compile cache, which saves each thread a third of a second and 20 MB.
  const env = { ...variables, ...(directory === undefined ? {} : { NODE_COMPILE_CACHE: directory }) };
  const inherits = 'pnp' in process.versions || process.permission !== undefined;
  return inherits ? { env: { ...env, NODE_OPTIONS: NODE_OPTIONS ?? '' } } : { env, execArgv: [] };
}

/** Called when a thread has loaded its code. Node saves the compile cache only at a clean exit, which a thread rarely has. */
export function saveCompiledCode(): void {
  nodeModule.flushCompileCache?.();
}

const NICENESS = 5;

/** Under CPU contention, the calling thread gets about a third of the event loop's share. Only Linux supports this. */
export function lowerThreadPriority(): void {
  try {
    setPriority(Number(basename(readlinkSync('/proc/thread-self'))), NICENESS);
  } catch {
    // Keep the default priority.
  }
}
