/** Starts a server as a child process, waits until it is ready, measures its CPU and stops it by its own pid. */
import { type ChildProcess, spawn } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:net';

const READY_TIMEOUT_MS = 60_000;
const STOP_TIMEOUT_MS = 5000;
const OUTPUT_CHARS_MAX = 64_000;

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
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'] });
  const server: ServerProcess = {
    pid: child.pid ?? -1,
    cpuUs: () => cpuUsOf(child.pid ?? -1),
    stop: () => stop(child, 'SIGTERM'),
    kill: () => stop(child, 'SIGKILL'),
  };
  try {
    return { server, match: await readyLine(child, ready) };
  } catch (error) {
    await stop(child, 'SIGTERM');
    throw error;
  }
}

function readyLine(child: ChildProcess, ready: RegExp): Promise<RegExpExecArray> {
  return new Promise((resolve, reject) => {
    let output = '';
    const fail = (why: string): void => {
      clearTimeout(timer);
      reject(new Error(`${child.spawnargs.join(' ')} ${why}:\n${output}`));
    };
    const timer = setTimeout(() => fail('was not ready in time'), READY_TIMEOUT_MS);
    const look = (chunk: Buffer): void => {
      if (output.length > OUTPUT_CHARS_MAX) return;
      output += chunk.toString();
      const match = ready.exec(output);
      if (match === null) return;
      clearTimeout(timer);
      resolve(match);
    };
    child.stdout?.on('data', look);
    child.stderr?.on('data', look);
    child.once('error', (error) => fail(error.message));
    child.once('exit', (code) => fail(`ended with ${code}`));
  });
}

function stop(child: ChildProcess, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
  return new Promise((resolve) => {
    if (child.pid === undefined || child.exitCode !== null || child.signalCode !== null) return resolve();
    const patience = setTimeout(() => child.kill('SIGKILL'), STOP_TIMEOUT_MS);
    child.once('exit', () => {
      clearTimeout(patience);
      resolve();
    });
    child.kill(signal);
  });
}

/** The last CPU time that was read for each thread of each process. A store's idle helper threads exit. */
const threadsUs = new Map<number, Map<string, number>>();

/** Returns the CPU time of a process's threads in microseconds. `/proc/PID/stat` is too coarse for an idle process. */
export function cpuUsOf(pid: number): number {
  const known = threadsUs.get(pid) ?? new Map<string, number>();
  threadsUs.set(pid, known);
  for (const thread of readdirSync(`/proc/${pid}/task`)) {
    const us = Number(schedulerAccount(pid, thread).split(' ')[0]) / 1000;
    known.set(thread, Math.max(us, known.get(thread) ?? 0));
  }
  return [...known.values()].reduce((sum, us) => sum + us, 0);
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

/** Returns a port that was just free, for programs that cannot pick one themselves. */
export function freePort(): Promise<number> {
  return new Promise((resolve, reject) => {
    const probe = createServer();
    probe.once('error', reject);
    probe.listen(0, '127.0.0.1', () => {
      const address = probe.address();
      probe.close(() => resolve(typeof address === 'object' && address !== null ? address.port : 0));
    });
  });
}
