/** Continuous profiling of the servers. Profiles are archived and served as pprof files, flame graphs or call trees. */
export type { ProfilePages } from './profile-pages.ts';
export { openProfiling, type Profiling } from './profiling.ts';
