/** Starts a server as a child process, waits until it is ready, measures its CPU and stops it by its own pid. */

import { readdirSync, readFileSync } from 'node:fs';
import { Process } from '../../tests/support/process.ts';

const STOP_TIMEOUT_MS = 5000;

export interface ServerProcess {
  readonly pid: number;
  /** Microseconds of CPU used so far, user and system, all threads. */
  cpuUs(): number;
  /** Sends SIGTERM, then SIGKILL if necessary, and waits for the process to exit. */
  stop(): Promise<void>;
  /** Sends SIGKILL and waits for the process to exit. */
  kill(): Promise<void>;
}

/** Resolves with the first match of `ready` in the output. Rejects with the output if the process exits first. */
export async function startServer(
  program: string,
  args: readonly string[],
  ready: RegExp,
): Promise<{ readonly server: ServerProcess; readonly match: RegExpExecArray }> {
  const running = new Process([program, ...args]);
  const server: ServerProcess = {
    pid: running.pid,
    cpuUs: () => cpuUsOf(running.pid),
    stop: async () => {
      const limit = setTimeout(() => running.stop(), STOP_TIMEOUT_MS);
      await running.stop('SIGTERM');
      clearTimeout(limit);
    },
    kill: async () => void (await running.stop()),
  };
  return { server, match: await running.waitFor(ready, 'both') };
}

/** The last CPU time that was read for each thread of each process. A store's idle helper threads exit. */
const threadsUs = new Map<number, Map<string, number>>();

/** Returns the CPU time of a process's threads in microseconds. `/proc/PID/stat` is too coarse for an idle process. */
export function cpuUsOf(pid: number): number {
  return [...cpuUsByThread(pid).values()].reduce((sum, us) => sum + us, 0);
}

/** Returns the CPU time in microseconds by thread ID. */
export function cpuUsByThread(pid: number): Map<string, number> {
  const known = threadsUs.get(pid) ?? new Map<string, number>();
  threadsUs.set(pid, known);
  for (const thread of readdirSync(`/proc/${pid}/task`)) {
    const us = Number(schedulerAccount(pid, thread).split(' ')[0]) / 1000;
    known.set(thread, Math.max(us, known.get(thread) ?? 0));
  }
  return new Map(known);
}

export function residentMib(pid: number): number {
  const [, kib = ''] = /^VmRSS:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? [];
  return Math.round(Number(kib) / 1024);
}

function schedulerAccount(pid: number, thread: string): string {
  try {
    return readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8');
  } catch {
    // The thread has exited since it was listed.
    return '0';
  }
}

/**
 * Returns a process's CPU time in microseconds by thread name, with nanosecond precision (proc_pid_schedstat). Clock
 * ticks are too coarse for a short window.
 */
export function threadCpuUsOf(pid: number): Map<string, number> {
  const found = new Map<string, number>();
  for (const thread of readdirSync(`/proc/${pid}/task`)) {
    try {
      const name = readFileSync(`/proc/${pid}/task/${thread}/comm`, 'utf8').trim();
      const [ns = '0'] = readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8').split(' ');
      found.set(name, (found.get(name) ?? 0) + Number(ns) / 1000);
    } catch {
      // The thread has exited.
    }
  }
  return found;
}
