/**
 * The launch settings of stores and PD. V8 and glibc read them only at process start, so a process that lacks them
 * re-executes itself with `execve` before it loads any other module.
 */
import { availableParallelism } from 'node:os';
import { isSea } from 'node:sea';
import { missingV8Flags } from './v8-flags.ts';

/**
 * V8 lets a semi-space grow to 64 MiB, and the young generation has two. A busy store allocates this much in a
 * fraction of a second. With much less, requests would be in flight for two collections, and move to the old generation.
 */
export const SEMI_SPACE_MIB = 8;
const SEMI_SPACE_FLAG = `--max-semi-space-size=${SEMI_SPACE_MIB}`;
/** Node's default number of threads that compile code and mark the heap in the background. */
const V8_THREADS_MAX = 4;
/**
 * The thresholds are fixed, because glibc otherwise raises them up to 32 MiB after a large block is freed. Memtables would
 * then be allocated among small blocks, and never be returned to the operating system.
 */
const THRESHOLDS = { MALLOC_MMAP_THRESHOLD_: '4194304', MALLOC_TRIM_THRESHOLD_: '8388608' } as const;
/** Under a lower limit, memtables are small too, and the free memory that glibc retains matters more than page faults. */
const LOW_LIMIT_BYTES = 2 * 1024 ** 3;
const LOW_LIMIT_ENV = {
  MALLOC_ARENA_MAX: '1',
  MALLOC_MMAP_THRESHOLD_: '262144',
  MALLOC_TRIM_THRESHOLD_: '262144',
} as const;

export interface MemoryLaunch {
  readonly flags: readonly string[];
  readonly env: Readonly<Record<string, string>>;
}

/** Returns the launch settings for the arguments of `tessera`, or undefined if they do not start a store or PD. */
export function memoryLaunch(args: readonly string[]): MemoryLaunch | undefined {
  if (args[0] !== 'store' && args[0] !== 'pd') return undefined;
  // Free memory in one malloc arena is not reused by another. Several event loops would contend for two arenas, though.
  const arenas = args.some((word) => word.startsWith('--threads')) ? {} : { MALLOC_ARENA_MAX: '2' };
  // V8 would otherwise take all cores of a small machine from the event loop whenever it marks the heap.
  const v8Threads = Math.max(1, Math.min(V8_THREADS_MAX, availableParallelism() - 1));
  return { flags: [SEMI_SPACE_FLAG, `--v8-pool-size=${v8Threads}`], env: { ...arenas, ...THRESHOLDS } };
}

/** Returns the settings that replace those of {@link memoryLaunch} under a low memory limit, unless the user chose others. */
export function lowLimitLaunch(
  limitBytes: number,
  env: Readonly<Record<string, string | undefined>>,
): MemoryLaunch | undefined {
  const hasDefaults = Object.entries(THRESHOLDS).every(([name, value]) => env[name] === value);
  return limitBytes < LOW_LIMIT_BYTES && hasDefaults ? { flags: [], env: LOW_LIMIT_ENV } : undefined;
}

/** Returns the V8 flags that let new threads have their own limits, which our launch flag would override. */
export function threadFlags(env: Readonly<Record<string, string | undefined>>, execArgv: readonly string[]): string[] {
  const given = [...(env['NODE_OPTIONS'] ?? '').split(' '), ...execArgv];
  return given.includes(SEMI_SPACE_FLAG) ? ['--max-semi-space-size=0'] : [];
}

/** Returns the settings of `launch` that the process was started without. Each setting that it has keeps its value. */
export function missingSettings(
  launch: MemoryLaunch,
  env: Readonly<Record<string, string | undefined>>,
  execArgv: readonly string[],
): MemoryLaunch | undefined {
  const given = [env['NODE_OPTIONS'] ?? '', ...execArgv].join(' ').replaceAll('_', '-');
  const flags = launch.flags.filter((flag) => !given.includes(flag.replace(/=.*/, '')));
  const variables = Object.entries(launch.env).filter(([name]) => env[name] === undefined);
  return flags.length + variables.length === 0 ? undefined : { flags, env: Object.fromEntries(variables) };
}

/** Re-executes a server with additional settings and its V8 flags. Returns if none is missing, or if that is not possible. */
export function relaunch(missing: MemoryLaunch | undefined): void {
  // On Windows, `process.execve` exists but throws.
  if (process.platform === 'win32') return;
  // Bun and Deno have other flags, and the permission model may forbid `execve`.
  if ('bun' in process.versions || 'deno' in process.versions || process.permission?.has('child') === false) return;
  // `NODE_OPTIONS`, which the single executable needs, does not accept these flags.
  const flags = [...(missing?.flags ?? []), ...(isSea() ? [] : missingV8Flags(process.execArgv))];
  if (missing === undefined && flags.length === 0) return;
  // An IPC channel would not survive `execve`.
  if (process.channel != null) return;
  // Neither might an inherited file descriptor, as in `--config <(command)`.
  if (process.argv.some((word) => /\/(dev|proc\/self)\/fd\//.test(word))) return;
  const env = { ...process.env, ...missing?.env };
  if (isSea()) {
    // The single executable passes all arguments to the application, so V8 flags go into `NODE_OPTIONS`.
    const options = [env['NODE_OPTIONS'] ?? '', ...flags].join(' ').trim();
    process.execve?.(process.execPath, process.argv.slice(1), { ...env, NODE_OPTIONS: options });
  } else {
    const args = [process.execPath, ...flags, ...process.execArgv, ...process.argv.slice(1)];
    process.execve?.(process.execPath, args, env);
  }
}
