/** A reader thread (`reader-thread.ts`): loads its program, and serves one call at a time. */
import { parentPort, workerData } from 'node:worker_threads';
import { must } from '@tessera/base';
import { openRemoteDisk } from '../helpers.ts';
import type { Disk, RemoteDisk } from '../ports.ts';
import type { ReaderProgram } from '../reader-thread.ts';
import { blockingReads } from './blocking-disk.ts';
import { nodeClock, nodeRandom } from './clock.ts';
import { threadCpuSeconds } from './cpu.ts';
import {
  type FromReader,
  INTERRUPTED,
  RESERVED_BYTES,
  sendError,
  type ToReader,
  UNANSWERED,
} from './helper-messages.ts';
import { allowCollections, collectBuffers, collectGarbage, expectLastingBuffers } from './memory.ts';
import { ThreadProfiler } from './thread-profiler.ts';
import { lowerThreadPriority, saveCompiledCode } from './thread-start.ts';

const parent = must(parentPort ?? undefined, 'a reader runs in a worker thread');
const { module, signals } = workerData as { readonly module: string; readonly signals: BigInt64Array };
const profiler = new ThreadProfiler('reader');
const transferred: ArrayBuffer[] = [];
let remote: RemoteDisk | undefined;
let disk: Promise<Disk> | undefined;

function send(message: FromReader, buffers: ArrayBuffer[] = []): void {
  parent.postMessage(message, buffers);
}

lowerThreadPriority();
expectLastingBuffers();
if ((workerData as { readonly mayCollect: boolean }).mayCollect) allowCollections();
const { program } = (await import(module)) as { program: ReaderProgram<unknown, unknown> };
const serve = program.open({
  clock: nodeClock,
  random: nodeRandom,
  get isInterrupted(): boolean {
    return Atomics.load(signals, INTERRUPTED) !== 0n;
  },
  disk: () => (disk ??= openRemoteDisk(must(remote, 'a call has announced its files'))),
  pause: async () => collectBuffers(),
  reserve: (bytes) => {
    Atomics.store(signals, RESERVED_BYTES, UNANSWERED);
    send({ kind: 'reserve', bytes });
    // The notification for an earlier request may arrive late.
    while (Atomics.wait(signals, RESERVED_BYTES, UNANSWERED) === 'ok');
    return Number(Atomics.load(signals, RESERVED_BYTES));
  },
  transferable: (bytes) => {
    const copy = new Uint8Array(bytes);
    transferred.push(copy.buffer);
    return copy;
  },
});

async function run(input: unknown): Promise<void> {
  profiler.work();
  const startMs = nodeClock.monotonicMs();
  const startSeconds = threadCpuSeconds();
  const startReadsMs = blockingReads.totalMs;
  try {
    const result = await serve(input);
    const tookMs = nodeClock.monotonicMs() - startMs;
    // Some releases of Node.js can measure only the whole process.
    const cpuMs = Math.min(tookMs, 1000 * (threadCpuSeconds() - startSeconds));
    // A read from the page cache is CPU time, and must not count twice.
    const diskMs = Math.min(tookMs - cpuMs, blockingReads.totalMs - startReadsMs);
    send({ kind: 'done', result, cpuMs, diskMs }, transferred);
  } catch (error) {
    send({ kind: 'failed', error: sendError(error) });
  }
  transferred.length = 0;
}

parent.on('message', (message: ToReader) => {
  if (message.kind === 'profile') send({ kind: 'profile', profile: profiler.execute(message.order, true) });
  else if (message.kind === 'collect') collectGarbage();
  else {
    if (message.disk !== undefined) [remote, disk] = [message.disk, undefined];
    void run(message.input);
  }
});
send({ kind: 'done', result: undefined, cpuMs: 0, diskMs: 0 });
saveCompiledCode();
