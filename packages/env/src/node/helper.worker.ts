/** The thread of the helper pool (helpers.ts): runs the one job it is given, then waits for the next. */

import { type MessagePort, receiveMessageOnPort, workerData } from 'node:worker_threads';
import type { LogFields, Logger } from '@tessera/base';
import { Cancellation, type Job, type JobService, openRemoteDisk } from '../helpers.ts';
import { type FromHelper, type LogLevel, receiveError, sendError, type ToHelper } from './helper-messages.ts';
import { allowCollections, collectBuffers, collectGarbage } from './memory.ts';
import { ThreadProfiler } from './thread-profiler.ts';
import { lowerThreadPriority, saveCompiledCode } from './thread-start.ts';

const { pool } = workerData as { readonly pool: MessagePort };
/** The pending `ask` request. A job has at most one in flight. */
let waiting: PromiseWithResolvers<unknown> | undefined;
const profiler = new ThreadProfiler('helper');
let isIdle = true;
/** Ends the current job, if it is a service. */
let stopService = new AbortController();

lowerThreadPriority();

function send(message: FromHelper): void {
  pool.postMessage(message);
}

function ask(question: unknown): Promise<unknown> {
  if (waiting !== undefined) throw new Error('a job may have only one ask() in flight');
  waiting = Promise.withResolvers();
  send({ kind: 'ask', question });
  return waiting.promise;
}

function forwardingLogger(levels: readonly LogLevel[], common: LogFields): Logger {
  const methods = levels.map((level) => [
    level,
    (message: string, fields?: LogFields) => {
      try {
        send({ kind: 'log', level, message, fields: { ...common, ...fields } });
      } catch {
        // A field cannot be cloned.
        send({ kind: 'log', level, message, fields: common });
      }
    },
  ]);
  return { ...Object.fromEntries(methods), child: (fields) => forwardingLogger(levels, { ...common, ...fields }) };
}

async function openService(logLevels: readonly LogLevel[]): Promise<JobService> {
  const { signal } = stopService;
  const { createNodeEnv } = await import('./index.ts');
  return { env: createNodeEnv({ log: forwardingLogger(logLevels, {}) }), signal };
}

async function run(message: ToHelper & { kind: 'run' }): Promise<void> {
  using _ = message.mayCollect ? allowCollections() : undefined;
  isIdle = false;
  stopService = new AbortController();
  profiler.work();
  try {
    const { job } = (await import(message.module)) as { job: Job<unknown, unknown> };
    const cancellation = new Cancellation(message.cancellation);
    const disk = await openRemoteDisk(message.disk);
    const service = message.logLevels && (await openService(message.logLevels));
    send({ kind: 'started' });
    saveCompiledCode();
    const result = await job.run(message.input, {
      hasThread: true,
      disk,
      service,
      get cancelled(): boolean {
        return cancellation.cancelled;
      },
      // The thread is not shared, so there is no need to yield, but the pool may have sent a profiling command.
      pause: () => {
        for (let next = receiveMessageOnPort(pool); next !== undefined; next = receiveMessageOnPort(pool)) {
          hear(next.message as ToHelper);
        }
        if (service === undefined) collectBuffers();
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
  if (message.kind === 'collect') {
    collectGarbage();
    return;
  }
  if (message.kind === 'abort') {
    stopService.abort();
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
