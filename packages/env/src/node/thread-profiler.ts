/** Profiles of the thread that it runs in, over V8's inspector, which is loaded when first asked for. */
import type { Session } from 'node:inspector';
import type { CallNode, ThreadProfile } from '../profiler.ts';

/** A sample costs 0.1 ms. With an eighth of this, TiKV's `memory.profiling-sample-per-bytes`, that is two per cent of a busy thread. */
export const HEAP_SAMPLE_BYTES = 4 * 1024 * 1024;
const IDLE = '(idle)';

interface CallFrame {
  readonly functionName: string;
  readonly url: string;
  readonly lineNumber: number;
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

/** What a pool asks its threads for. */
export type ProfileOrder =
  | { readonly kind: 'begin'; readonly title: string; readonly samplesPerSecond: number }
  | { readonly kind: 'end'; readonly title: string }
  | { readonly kind: 'heap' };

export class ThreadProfiler {
  readonly #thread: string;
  readonly #recordings = new Map<string, Session>();
  /** Recordings of an idle thread, which would tell nothing: they begin with its next work. */
  readonly #awaited = new Map<string, number>();
  #heapSession: Session | undefined;

  constructor(thread: string) {
    this.#thread = thread;
  }

  /** From now on, or from the first order on: what was allocated before is in no heap profile. */
  sampleHeap(): Session {
    this.#heapSession ??= sampleHeap();
    return this.#heapSession;
  }

  /** Undefined: nothing to tell. */
  obey(order: ProfileOrder, isIdle = false): ThreadProfile | undefined {
    const heapSession = this.sampleHeap();
    if (order.kind === 'heap') return this.#heap(heapSession);
    if (order.kind === 'end') return this.#end(order.title);
    if (isIdle) this.#awaited.set(order.title, order.samplesPerSecond);
    else this.#begin(order.title, order.samplesPerSecond);
    return undefined;
  }

  /** The thread is idle no more. */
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

  /** A thread that began later than the recording knows nothing of it. */
  #end(title: string): ThreadProfile | undefined {
    this.#awaited.delete(title);
    const session = this.#recordings.get(title);
    this.#recordings.delete(title);
    let profile: CpuProfile | undefined;
    session?.post('Profiler.stop', (_, result) => (profile = result?.profile));
    session?.disconnect();
    return profile === undefined ? undefined : this.#told(profile);
  }

  #told(profile: CpuProfile): ThreadProfile | undefined {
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
    const outside = {
      name: '(array buffers)',
      file: '',
      line: 0,
      self: process.memoryUsage().arrayBuffers,
      children: [],
    };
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
  const file = (frame?.url ?? '').replace(/^file:\/\//, '');
  return { name: frame?.functionName || '(anonymous)', file, line: Math.max(0, (frame?.lineNumber ?? -1) + 1) };
}

function hasSamples(node: CallNode): boolean {
  return node.self > 0 || node.children.some(hasSamples);
}
