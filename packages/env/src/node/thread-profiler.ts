/** Profiles the current thread through V8's inspector, which is loaded on first use. */
import type { Session } from 'node:inspector';
import { BUFFERS_FRAME, type CallNode, type ThreadProfile } from '../profiler.ts';
import { sourceOf } from './source-index.ts';
import { statistic } from './statistic.ts';

/**
 * A sample costs 0.1 ms. TiKV's `memory.profiling-sample-per-bytes`, an eighth of this, would cost a busy thread 2%.
 */
export const HEAP_SAMPLE_BYTES = 4 * 1024 * 1024;
const IDLE = '(idle)';

export const bufferBytes: () => number = statistic(() => process.memoryUsage().arrayBuffers, 0);

interface CallFrame {
  readonly functionName: string;
  readonly url: string;
  readonly lineNumber: number;
  readonly columnNumber: number;
}

interface CpuProfile {
  readonly nodes: readonly {
    readonly id: number;
    readonly callFrame: CallFrame;
    readonly hitCount?: number | undefined;
    readonly children?: readonly number[] | undefined;
  }[];
  /** Microseconds. */
  readonly startTime: number;
  readonly endTime: number;
  readonly samples?: readonly number[] | undefined;
}

interface SamplingNode {
  readonly callFrame: CallFrame;
  readonly selfSize: number;
  readonly children: readonly SamplingNode[];
}

/** A profiling command that a pool sends to its threads. */
export type ProfileOrder =
  | { readonly kind: 'begin'; readonly title: string; readonly samplesPerSecond: number }
  | { readonly kind: 'end'; readonly title: string }
  | { readonly kind: 'heap' };

export class ThreadProfiler {
  readonly #thread: string;
  readonly #recordings = new Map<string, Session>();
  /** Recordings that were requested while the thread was idle. They start with its next job. */
  readonly #awaited = new Map<string, number>();
  #heapSession: Session | undefined;

  constructor(thread: string) {
    this.#thread = thread;
  }

  /**
   * Starts heap sampling, which otherwise starts with the first command. Earlier allocations appear in no heap profile.
   */
  sampleHeap(): Session {
    this.#heapSession ??= sampleHeap();
    return this.#heapSession;
  }

  /** Executes a command. Returns undefined if it produces no profile. */
  execute(order: ProfileOrder, isIdle = false): ThreadProfile | undefined {
    const heapSession = this.sampleHeap();
    if (order.kind === 'heap') return this.#heap(heapSession);
    if (order.kind === 'end') return this.#end(order.title);
    if (isIdle) this.#awaited.set(order.title, order.samplesPerSecond);
    else this.#begin(order.title, order.samplesPerSecond);
    return undefined;
  }

  /** Called when the thread starts a job. */
  work(): void {
    for (const [title, samplesPerSecond] of this.#awaited) this.#begin(title, samplesPerSecond);
    this.#awaited.clear();
  }

  #begin(title: string, samplesPerSecond: number): void {
    const session = connect();
    session.post('Profiler.enable');
    session.post('Profiler.setSamplingInterval', { interval: Math.round(1e6 / samplesPerSecond) });
    session.post('Profiler.start');
    this.#recordings.set(title, session);
  }

  /** Returns undefined if this thread started after the recording did. */
  #end(title: string): ThreadProfile | undefined {
    this.#awaited.delete(title);
    const session = this.#recordings.get(title);
    this.#recordings.delete(title);
    let profile: CpuProfile | undefined;
    session?.post('Profiler.stop', (_, result) => (profile = result?.profile));
    session?.disconnect();
    return profile === undefined ? undefined : this.#summarize(profile);
  }

  #summarize(profile: CpuProfile): ThreadProfile | undefined {
    const byId = new Map(profile.nodes.map((node) => [node.id, node]));
    const treeOf = (id: number): CallNode => {
      const node = byId.get(id);
      const children = (node?.children ?? []).filter((child) => byId.get(child)?.callFrame.functionName !== IDLE);
      return { ...frameOf(node?.callFrame), self: node?.hitCount ?? 0, children: children.map(treeOf) };
    };
    const root = treeOf(profile.nodes[0]?.id ?? 0);
    if (!hasSamples(root)) return undefined;
    const samples = Math.max(1, profile.samples?.length ?? 1);
    return { thread: this.#thread, root, sampleMs: (profile.endTime - profile.startTime) / 1000 / samples };
  }

  #heap(session: Session): ThreadProfile | undefined {
    let head: SamplingNode | undefined;
    session.post('HeapProfiler.getSamplingProfile', (_, result) => (head = result?.profile.head));
    if (head === undefined) return undefined;
    const treeOf = (node: SamplingNode): CallNode => ({
      ...frameOf(node.callFrame),
      self: node.selfSize,
      children: node.children.map(treeOf),
    });
    const root = treeOf(head);
    const outside = { name: BUFFERS_FRAME, file: '', line: 0, self: bufferBytes(), children: [] };
    return { thread: this.#thread, root: { ...root, children: [...root.children, outside] }, sampleMs: 0 };
  }
}

function connect(): Session {
  const { Session } = process.getBuiltinModule('node:inspector');
  const session = new Session();
  session.connect();
  return session;
}

function sampleHeap(): Session {
  const session = connect();
  session.post('HeapProfiler.startSampling', { samplingInterval: HEAP_SAMPLE_BYTES });
  return session;
}

function frameOf(frame: CallFrame | undefined): Omit<CallNode, 'self' | 'children'> {
  const { url = '', lineNumber = -1, columnNumber = -1 } = frame ?? {};
  return {
    name: frame?.functionName || '(anonymous)',
    ...sourceOf(url, Math.max(0, lineNumber + 1), columnNumber + 1),
  };
}

function hasSamples(node: CallNode): boolean {
  return node.self > 0 || node.children.some(hasSamples);
}
