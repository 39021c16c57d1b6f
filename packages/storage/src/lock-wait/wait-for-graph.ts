/**
 * The cluster-wide wait-for graph of the deadlock detector. It has no clock: the time is an argument.
 *
 * An edge is removed when its wait ends, when its transaction finishes, or when it has not been refreshed for the
 * maximum wait time. The expiry handles lost messages and failed stores.
 */
import { copyBytes } from '@tessera/base';
import type * as deadlock from '@tessera/proto/deadlock';

interface Edge {
  /** The keys that the transaction is waiting for, oldest first. Never empty. */
  readonly keys: { readonly hash: bigint; readonly key: Uint8Array; readonly tag: Uint8Array }[];
  detectedMs: number;
}

/** The cycle that a new edge would close. */
export interface Cycle {
  /** The hash of the key that the waiter holds and that the chain leads back to. */
  readonly keyHash: bigint;
  readonly key: Uint8Array;
  /** The edges from the transaction that is waited for back to the waiter, whose own edge comes last. */
  readonly chain: readonly deadlock.WaitForEntryInit[];
}

/** Above this size, expired edges are swept from the graph, at most once every ten seconds. */
const SWEEP_EDGES_MIN = 1024; // DRAWN: 1
const SWEEP_INTERVAL_MS = 10_000; // DRAWN: 200
/** Enough for every waiter of a very large cluster. Further edges are dropped, so at worst their waiters time out. */
const EDGES_MAX = 1_000_000;

/** An edge may outlive its request, whose whole message a view would keep alive. */
function keyOf({ keyHash, key, resourceGroupTag }: deadlock.WaitForEntry): Edge['keys'][number] {
  return { hash: keyHash, key: copyBytes(key), tag: copyBytes(resourceGroupTag) };
}

export class WaitForGraph {
  readonly #waits = new Map<bigint, Map<bigint, Edge>>();
  #ttlMs: number;
  #edges = 0;
  #sweptMs = 0;

  /** `ttlMs` is the lifetime of an edge that is not refreshed. */
  constructor(ttlMs: number) {
    this.#ttlMs = ttlMs;
  }

  set ttlMs(ttlMs: number) {
    this.#ttlMs = ttlMs;
  }

  get size(): number {
    return this.#edges;
  }

  clear(): void {
    this.#waits.clear();
    this.#edges = 0;
  }

  /** Adds the edge unless it would close a cycle, in which case its waiter is the victim. */
  detect(entry: deadlock.WaitForEntry, nowMs: number): Cycle | undefined {
    this.#sweep(nowMs);
    const { txn, waitForTxn, keyHash: hash } = entry;
    const known = this.#waits.get(txn)?.get(waitForTxn);
    if (known !== undefined && nowMs - known.detectedMs < this.#ttlMs) {
      known.detectedMs = nowMs;
      if (known.keys.every((one) => one.hash !== hash)) known.keys.push(keyOf(entry));
      return undefined;
    }
    const cycle = this.#findCycle(entry, nowMs);
    if (cycle !== undefined || this.#edges >= EDGES_MAX) return cycle;
    let edges = this.#waits.get(txn);
    if (edges === undefined) {
      edges = new Map();
      this.#waits.set(txn, edges);
    }
    if (!edges.has(waitForTxn)) this.#edges++;
    edges.set(waitForTxn, { keys: [keyOf(entry)], detectedMs: nowMs });
    return undefined;
  }

  /** Searches breadth-first from the transaction that is waited for. */
  #findCycle(entry: deadlock.WaitForEntry, nowMs: number): Cycle | undefined {
    const { txn, waitForTxn } = entry;
    if (txn === waitForTxn) return undefined;
    /** Maps each visited transaction to its predecessor. */
    const cameFrom = new Map<bigint, bigint>([[waitForTxn, waitForTxn]]);
    const queue = [waitForTxn];
    for (let at = queue.shift(); at !== undefined; at = queue.shift()) {
      for (const [next, edge] of this.#waits.get(at) ?? []) {
        if (nowMs - edge.detectedMs >= this.#ttlMs) {
          this.#remove(at, next);
          continue;
        }
        if (next === txn) return this.#cycleOf(entry, at, cameFrom);
        if (cameFrom.has(next)) continue;
        cameFrom.set(next, at);
        queue.push(next);
      }
    }
    return undefined;
  }

  #cycleOf(entry: deadlock.WaitForEntry, last: bigint, cameFrom: ReadonlyMap<bigint, bigint>): Cycle {
    const chain: deadlock.WaitForEntryInit[] = [entry];
    let to = entry.txn;
    for (let at = last; ;) {
      const { hash, key, tag } = this.#lastKey(at, to);
      chain.unshift({ txn: at, waitForTxn: to, keyHash: hash, key, resourceGroupTag: tag });
      if (at === entry.waitForTxn) break;
      to = at;
      at = cameFrom.get(at) as bigint;
    }
    const { hash, key } = this.#lastKey(last, entry.txn);
    return { keyHash: hash, key, chain };
  }

  #lastKey(txn: bigint, waitForTxn: bigint): Edge['keys'][number] {
    return this.#waits.get(txn)?.get(waitForTxn)?.keys.at(-1) as Edge['keys'][number];
  }

  /** Called when the waiter has been woken or has stopped waiting. */
  cleanUpWaitFor(txn: bigint, waitForTxn: bigint, keyHash: bigint): void {
    const edge = this.#waits.get(txn)?.get(waitForTxn);
    if (edge === undefined) return;
    const at = edge.keys.findIndex(({ hash }) => hash === keyHash);
    if (at >= 0) edge.keys.splice(at, 1);
    if (edge.keys.length === 0) this.#remove(txn, waitForTxn);
  }

  /** Called when the transaction has finished. */
  cleanUp(txn: bigint): void {
    const edges = this.#waits.get(txn);
    if (edges === undefined) return;
    this.#edges -= edges.size;
    this.#waits.delete(txn);
  }

  entries(): deadlock.WaitForEntryInit[] {
    const all: deadlock.WaitForEntryInit[] = [];
    for (const [txn, edges] of this.#waits) {
      for (const [waitForTxn, { keys }] of edges) {
        for (const { hash, key, tag } of keys) {
          all.push({ txn, waitForTxn, keyHash: hash, key, resourceGroupTag: tag });
        }
      }
    }
    return all;
  }

  #remove(txn: bigint, waitForTxn: bigint): void {
    const edges = this.#waits.get(txn);
    if (edges?.delete(waitForTxn) !== true) return;
    this.#edges--;
    if (edges.size === 0) this.#waits.delete(txn);
  }

  #sweep(nowMs: number): void {
    if (this.#edges < SWEEP_EDGES_MIN || nowMs - this.#sweptMs < SWEEP_INTERVAL_MS) return;
    this.#sweptMs = nowMs;
    for (const [txn, edges] of this.#waits) {
      for (const [waitForTxn, edge] of edges) {
        if (nowMs - edge.detectedMs >= this.#ttlMs) this.#remove(txn, waitForTxn);
      }
    }
  }
}
