/** The thread of the helper pool (helpers.ts): runs the one job it is given, then waits for the next. */
import { readlinkSync } from 'node:fs';
import { setPriority } from 'node:os';
import { basename } from 'node:path';
import { type MessagePort, receiveMessageOnPort, workerData } from 'node:worker_threads';
import { Cancellation, type Job, openRemoteDisk } from '../helpers.ts';
import { type FromHelper, receiveError, sendError, type ToHelper } from './helper-messages.ts';
import { ThreadProfiler } from './thread-profiler.ts';

const { pool } = workerData as { readonly pool: MessagePort };
/** The pending `ask` request. A job has at most one in flight. */
let waiting: PromiseWithResolvers<unknown> | undefined;
const profiler = new ThreadProfiler('helper');
let isIdle = true;

/** Under CPU contention a helper gets about a third of the event loop's share. Only Linux has per-thread priorities. */
const NICENESS = 5;
try {
  setPriority(Number(basename(readlinkSync('/proc/thread-self'))), NICENESS);
} catch {
  // Keep the default priority.
}

function send(message: FromHelper): void {
  pool.postMessage(message);
}

function ask(question: unknown): Promise<unknown> {
  if (waiting !== undefined) throw new Error('a job may have only one ask() in flight');
  waiting = Promise.withResolvers();
  send({ kind: 'ask', question });
  return waiting.promise;
}

async function run(message: ToHelper & { kind: 'run' }): Promise<void> {
  isIdle = false;
  profiler.work();
  try {
    const { job } = (await import(message.module)) as { job: Job<unknown, unknown> };
    const cancellation = new Cancellation(message.cancellation);
    const disk = await openRemoteDisk(message.disk);
    send({ kind: 'started' });
    const result = await job.run(message.input, {
      disk,
      get cancelled(): boolean {
        return cancellation.cancelled;
      },
      // The thread is not shared, so there is no need to yield, but the pool may have sent a profiling command.
      pause: () => {
        for (let next = receiveMessageOnPort(pool); next !== undefined; next = receiveMessageOnPort(pool)) {
          hear(next.message as ToHelper);
        }
        return Promise.resolve();
      },
      ask,
    });
    send({ kind: 'done', result });
  } catch (error) {
    send({ kind: 'failed', error: sendError(error) });
  }
  isIdle = true;
}

pool.on('message', hear);

function hear(message: ToHelper): void {
  if (message.kind === 'profile') {
    send({ kind: 'profile', profile: profiler.execute(message.order, isIdle) });
    return;
  }
  if (message.kind === 'run') {
    void run(message);
    return;
  }
  const question = waiting;
  waiting = undefined;
  if (message.kind === 'answer') question?.resolve(message.value);
  else question?.reject(receiveError(message.error));
}
