/**
 * The thread that looks at an event loop (loop-sampler.ts): a few times a second it has V8 interrupt the loop between two steps of its JavaScript,
 * where any code may run, and tell where it stands. V8's own profiler would look through the whole heap first.
 */
import { Session } from 'node:inspector';
import { setTimeout as sleep } from 'node:timers/promises';
import { parentPort, workerData } from 'node:worker_threads';
import type { CallNode } from '../profiler.ts';
import type { FromSampler, SamplerData, ToSampler } from './loop-sampler.ts';

if (parentPort === null) throw new Error('this module is the entry of a thread');
const owner = parentPort;
const { threadId, intervalMs } = workerData as SamplerData;

/** Runs in the loop's thread, so it leaves everything as it was. The first two frames are its own; an idle loop has no others. */
const STACK = `(() => {
  const { prepareStackTrace, stackTraceLimit } = Error;
  Error.stackTraceLimit = 100;
  Error.prepareStackTrace = (_, frames) => frames;
  const frames = new Error().stack;
  Error.prepareStackTrace = prepareStackTrace;
  Error.stackTraceLimit = stackTraceLimit;
  const told = (frame) => [frame.getFunctionName(), frame.getFileName(), frame.getEnclosingLineNumber()];
  return JSON.stringify(frames.slice(2).map(told));
})()`;
const QUESTION = { method: 'Runtime.evaluate', params: { expression: STACK, silent: true } } as const;

/** After each look at an idle loop the next one comes twice as late, up to so many intervals, and counts for as many samples: sums stay right. */
const INTERVALS_MAX = 4;

/** Innermost first. */
type Told = readonly (readonly [name: string | null, file: string | null, line: number | null])[];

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

function add(frames: Told, samples: number): void {
  const place = frames.reduceRight((caller, [name, file, line]) => {
    return caller.child(name || '(anonymous)', (file ?? '').replace(/^file:\/\//, ''), line ?? 0);
  }, root);
  place.self += samples;
}

const session = new Session();
session.connectToMainThread();

/** Asks the loop of the main thread. */
function askMain(): Promise<unknown> {
  return new Promise((resolve, reject) => {
    session.post(QUESTION.method, QUESTION.params, (error, answer) => {
      if (error === null) resolve((answer as Answer['result'])?.result?.value);
      else reject(error);
    });
  });
}

/** Asks the loop of another thread: the main one hands on the question. */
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

owner.on('message', (message: ToSampler) => {
  if (message === 'take') {
    owner.postMessage(root.node() satisfies FromSampler);
    root = newRoot();
    return;
  }
  // With a session open the process would say that it waits for a debugger.
  session.disconnect();
  process.exit();
});

const ask = threadId === 0 ? askMain : await throughMain();
for (let intervals = 1; ; ) {
  // Not in step with the loop's own timers.
  await sleep(intervals * intervalMs * (0.5 + Math.random()));
  const told = await ask();
  const frames = typeof told === 'string' ? (JSON.parse(told) as Told) : [];
  if (frames.length > 0) add(frames, intervals);
  intervals = frames.length > 0 ? 1 : Math.min(2 * intervals, INTERVALS_MAX);
}
