/** Sets up continuous profiling and the profile endpoints of a server. */
import type { Logger } from '@tessera/base';
import type { Env } from '@tessera/env';
import { ContinuousProfiler } from './continuous-profiler.ts';
import { HeapProfiles, type MemoryHolders } from './heap-profiles.ts';
import { ProfileArchive } from './profile-archive.ts';
import { ProfilePages } from './profile-pages.ts';

export interface ProfilingOptions {
  /** The archive directory, inside the server's data directory. It is created if it does not exist. */
  readonly directory: string;
  /** The maximum total size of the archive in bytes. 0 disables continuous profiling. */
  readonly sizeMax: number;
  /** Whether `/debug/pprof` defaults to flame graphs instead of pprof files. */
  readonly drawn: boolean;
  /** The default duration of a `/debug/pprof/profile` recording. */
  readonly secondsDefault: number;
  /** Attributes the buffers in heap profiles. */
  readonly holders?: MemoryHolders;
}

export interface Profiling {
  readonly pages: ProfilePages;
  close(): Promise<void>;
}

/** Starts profiling if the environment has a profiler. Rejects with DiskError if the directory is unusable. */
export async function openProfiling(env: Env, log: Logger, options: ProfilingOptions): Promise<Profiling> {
  const { clock, tasks, disk, profiler, random } = env;
  const { directory, sizeMax, drawn, secondsDefault, holders } = options;
  const archive =
    profiler === undefined || sizeMax === 0 ? undefined : await ProfileArchive.open(disk, directory, sizeMax);
  const pages = new ProfilePages({ clock, tasks, profiler, archive, drawn, secondsDefault, holders, log });
  const continuous =
    profiler &&
    archive &&
    new ContinuousProfiler({ clock, tasks, random, profiler, heap: new HeapProfiles(profiler, holders), archive, log });
  return {
    pages,
    async close() {
      pages.close();
      await continuous?.close();
    },
  };
}
