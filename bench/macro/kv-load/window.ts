/**
 * Counts and times the operations of one window. Loops call `next` for a key until it returns none. Each loop has its
 * own keys, so that operations in flight never conflict.
 */
import { KEYS, type Load } from './load.ts';

function keysWith(prefix: string): readonly Uint8Array[] {
  return Array.from({ length: KEYS }, (_, i) =>
    Buffer.from(`${prefix}user${String((i * 2_654_435_761) % 1e9).padStart(16, '0')}`),
  );
}

let lastPrefix = '';
let lastKeys = keysWith(lastPrefix);

export class Window {
  operations = 0;
  readonly latencies: number[] = [];
  /** The latencies of lock requests. */
  readonly lockLatencies: number[] = [];
  readonly #endMs: number;
  readonly #fill: boolean;
  readonly #loops: number;
  readonly #keys: readonly Uint8Array[];
  #filled = 0;
  #running = 0;
  #begun = 0;
  #finish: (problem?: Error) => void = () => {};
  readonly finished = new Promise<void>((resolve, reject) => {
    this.#finish = (problem) => (problem === undefined ? resolve() : reject(problem));
  });

  constructor(load: Load) {
    this.#endMs = performance.now() + load.ms;
    this.#fill = load.fill === true;
    const prefix = (load.target.kind === 'tikv' ? load.target.prefix : undefined) ?? '';
    if (prefix !== lastPrefix) lastKeys = keysWith((lastPrefix = prefix));
    this.#keys = lastKeys;
    this.#loops = load.connections * load.inFlight;
  }

  /** Registers a loop and returns its number. */
  started(): number {
    this.#running++;
    return this.#begun++;
  }

  /** Keeps the window open for work that follows an operation, until one more call of {@link ended}. */
  hold(): void {
    this.#running++;
  }

  next(loop: number, nowMs: number): Uint8Array | undefined {
    if (this.#fill) return this.#keys[this.#filled++];
    if (nowMs >= this.#endMs) return undefined;
    return this.#keys[loop + this.#loops * Math.floor(Math.random() * Math.floor(KEYS / this.#loops))];
  }

  answered(count: number, startMs: number, nowMs: number): void {
    this.operations += count;
    this.latencies.push(nowMs - startMs);
  }

  ended(problem?: string): void {
    if (problem !== undefined) this.#finish(new Error(problem));
    else if (--this.#running === 0) this.#finish();
  }
}
