/**
 * The sampling thread of loop-sampler.ts. A few times per second it has V8 interrupt the event loop at a point where
 * JavaScript may run, and captures the stack. V8's own profiler would scan the whole heap first. It also
 * captures the stack when the loop misses the deadline of the stall detector.
 */
import { Session } from 'node:inspector';
import { setTimeout as sleep } from 'node:timers/promises';
import { parentPort, workerData } from 'node:worker_threads';
import type { CallNode } from '../profiler.ts';
import type { FromSampler, SamplerData, ToSampler } from './loop-sampler.ts';
import { sourceOf } from './source-index.ts';
import { saveCompiledCode } from './thread-start.ts';

if (parentPort === null) throw new Error('this module must run as a worker thread');
const owner = parentPort;
const { threadId, intervalMs, deadlineNs, sent } = workerData as SamplerData;

/**
 * Runs on the sampled thread, so it must restore all state. It drops its own two frames. An idle loop has no others.
 */
const STACK = `(() => {
  const { prepareStackTrace, stackTraceLimit } = Error;
  Error.stackTraceLimit = 100;
  Error.prepareStackTrace = (_, frames) => frames;
  const frames = new Error().stack;
  Error.prepareStackTrace = prepareStackTrace;
  Error.stackTraceLimit = stackTraceLimit;
  const describe = (frame) =>
    [frame.getFunctionName(), frame.getFileName(), frame.getEnclosingLineNumber(), frame.getEnclosingColumnNumber()];
  return JSON.stringify(frames.slice(2).map(describe));
})()`;
const QUESTION = { method: 'Runtime.evaluate', params: { expression: STACK, silent: true } } as const;

/**
 * After each idle sample the interval doubles, up to this factor. Samples are weighted by the factor, so totals stay
 * correct.
 */
const INTERVALS_MAX = 4;
const STALL_FRAMES = 20;
/** A stall is sampled again after this time and then at doubling intervals, so its last stack shows its longest part. */
const RESAMPLE_MS = 50;

/** Innermost first. */
type ReportedFrames = readonly (readonly [
  name: string | null,
  file: string | null,
  line: number | null,
  column: number | null,
])[];

interface Answer {
  readonly result?: { readonly result?: { readonly value?: unknown } };
}

class Place {
  readonly name: string;
  readonly file: string;
  readonly line: number;
  self = 0;
  readonly #children = new Map<string, Place>();

  constructor(name: string, file: string, line: number) {
    this.name = name;
    this.file = file;
    this.line = line;
  }

  child(name: string, file: string, line: number): Place {
    const key = `${file}:${line}:${name}`;
    let child = this.#children.get(key);
    if (child === undefined) {
      child = new Place(name, file, line);
      this.#children.set(key, child);
    }
    return child;
  }

  node(): CallNode {
    const { name, file, line, self } = this;
    return { name, file, line, self, children: [...this.#children.values()].map((child) => child.node()) };
  }
}

const newRoot = (): Place => new Place('(root)', '', 0);
let root = newRoot();

function add(frames: ReportedFrames, samples: number): void {
  const place = frames.reduceRight((caller, [name, url, line, column]) => {
    const source = sourceOf(url ?? '', line ?? 0, column ?? 0);
    return caller.child(name || '(anonymous)', source.file, source.line);
  }, root);
  place.self += samples;
}

saveCompiledCode();
const session = new Session();
session.connectToMainThread();

/** Samples the event loop of the main thread. */
function askMain(): Promise<unknown> {
  return new Promise((resolve, reject) => {
    session.post(QUESTION.method, QUESTION.params, (error, answer) => {
      if (error === null) resolve((answer as Answer['result'])?.result?.value);
      else reject(error);
    });
  });
}

/** Returns a function that samples another thread's event loop. The main thread relays the requests. */
async function throughMain(): Promise<() => Promise<unknown>> {
  const attached = Promise.withResolvers<string>();
  session.on('NodeWorker.attachedToWorker', ({ params: { sessionId, workerInfo } }) => {
    if (workerInfo.title.startsWith(`[worker ${threadId}]`)) attached.resolve(sessionId);
    else session.post('NodeWorker.detach', { sessionId });
  });
  session.post('NodeWorker.enable', { waitForDebuggerOnStart: false });
  const sessionId = await attached.promise;
  let hear: (value: unknown) => void = () => {};
  session.on('NodeWorker.receivedMessageFromWorker', ({ params }) => {
    hear((JSON.parse(params.message) as Answer).result?.result?.value);
  });
  return () =>
    new Promise((resolve) => {
      hear = resolve;
      session.post('NodeWorker.sendMessageToWorker', { sessionId, message: JSON.stringify({ id: 1, ...QUESTION }) });
    });
}

let received = 0;
owner.on('message', (message: ToSampler) => {
  received++;
  if (message === 'take') {
    owner.postMessage(root.node() satisfies FromSampler);
    root = newRoot();
    return;
  }
  // With an open session, the process would print that it is waiting for a debugger.
  session.disconnect();
  process.exit();
});

const ask = threadId === 0 ? askMain : await throughMain();

async function capture(): Promise<ReportedFrames> {
  const reported = await ask();
  return typeof reported === 'string' ? (JSON.parse(reported) as ReportedFrames) : [];
}

function describe([name, url, line, column]: ReportedFrames[number]): string {
  const source = sourceOf(url ?? '', line ?? 0, column ?? 0);
  return `${name || '(anonymous)'} (${source.file.slice(source.file.lastIndexOf('/') + 1)}:${source.line})`;
}

/** Waits for `delayMs`, and captures the stacks of stalls meanwhile. */
async function watchFor(delayMs: number): Promise<void> {
  const endMs = performance.now() + delayMs;
  for (let leftMs = delayMs; leftMs > 0; leftMs = endMs - performance.now()) {
    const deadline = Atomics.load(deadlineNs, 0);
    const lateMs = deadline === 0n ? -leftMs : Number(process.hrtime.bigint() - deadline) / 1e6;
    const stack = lateMs < 0 ? [] : (await capture()).slice(0, STALL_FRAMES).map(describe);
    if (stack.length > 0) owner.postMessage({ deadlineNs: deadline, stack } satisfies FromSampler);
    const waitMs = Math.ceil(Math.min(leftMs, lateMs < 0 ? -lateMs : RESAMPLE_MS + lateMs));
    // The thread wakes for every deadline, and blocking is much cheaper than a timer. A message needs its event loop, though.
    if (Atomics.wait(sent, 0, received, waitMs) !== 'timed-out') await sleep(1);
  }
}

for (let intervals = 1; ;) {
  // The jitter avoids sampling in step with the loop's own timers.
  await watchFor(intervals * intervalMs * (0.5 + Math.random()));
  const frames = await capture();
  if (frames.length > 0) add(frames, intervals);
  intervals = frames.length > 0 ? 1 : Math.min(2 * intervals, INTERVALS_MAX);
}
