/**
 * Launch settings for a store with a low memory limit. V8 and glibc read them only at process start, so a process that
 * lacks them re-executes itself with `execve` before it does anything else.
 *
 * Under load with a limit of 320 MiB, they lower peak memory from 326 to 250 MiB at the same CPU time per operation.
 * Half of the saving comes from the smaller young generation (three times the semi-space, plus as much off-heap
 * garbage). The other half comes from glibc, which otherwise keeps one arena per thread and retains freed memory in
 * fragments.
 */
import { isSea } from 'node:sea';

const MIB = 1024 * 1024;
/** Above this limit the saving is only a few percent, and re-executing takes a third of a second. */
const LIMIT_MAX = 2048 * MIB;
/** The maximum is V8's default. At half the minimum, short-lived objects get promoted to the old generation. */
const SEMI_SPACE_MIB_MAX = 16;
const SEMI_SPACE_MIB_MIN = 4;
/** The semi-space is 1/64 of the limit. The main thread's young generation takes three times that. */
const SEMI_SPACE_SHARE = 64;

export interface MemoryLaunch {
  readonly flags: readonly string[];
  readonly env: Readonly<Record<string, string>>;
}

/** Returns the launch settings for a memory limit, or undefined if the defaults are suitable. */
export function memoryLaunch(limitBytes: number): MemoryLaunch | undefined {
  if (limitBytes >= LIMIT_MAX) return undefined;
  const share = Math.floor(limitBytes / MIB / SEMI_SPACE_SHARE);
  const semiSpaceMib = Math.min(SEMI_SPACE_MIB_MAX, Math.max(SEMI_SPACE_MIB_MIN, share));
  return {
    flags: [`--max-semi-space-size=${semiSpaceMib}`],
    // The thresholds are fixed, because glibc otherwise raises them up to 32 MiB after a large block is freed and then
    // stops returning memory to the operating system.
    env: { MALLOC_ARENA_MAX: '1', MALLOC_MMAP_THRESHOLD_: '262144', MALLOC_TRIM_THRESHOLD_: '262144' },
  };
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

/** Re-executes the process with the settings of `launch` that it lacks. Returns if there are none. */
export function relaunch(launch: MemoryLaunch | undefined): void {
  // On Windows, `process.execve` exists but throws.
  if (process.platform === 'win32') return;
  // An IPC channel would not survive `execve`.
  if (launch === undefined || process.channel != null) return;
  const missing = missingSettings(launch, process.env, process.execArgv);
  if (missing === undefined) return;
  const env = { ...definedEnv(), ...missing.env };
  if (isSea()) {
    // The single executable passes all arguments to the application, so V8 flags go into `NODE_OPTIONS`.
    const options = [env['NODE_OPTIONS'] ?? '', ...missing.flags].join(' ').trim();
    process.execve?.(process.execPath, process.argv.slice(1), { ...env, NODE_OPTIONS: options });
  } else {
    const args = [process.execPath, ...missing.flags, ...process.execArgv, ...process.argv.slice(1)];
    process.execve?.(process.execPath, args, env);
  }
}

function definedEnv(): Record<string, string> {
  return Object.fromEntries(Object.entries(process.env).filter(([, value]) => value !== undefined)) as Record<
    string,
    string
  >;
}
