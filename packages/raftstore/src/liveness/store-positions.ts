/**
 * Lets stores detect that one of them was started on an older copy of its directory.
 *
 * A store's position grows with each durable batch of its raft log. Liveness heartbeats announce it, and the other
 * stores remember it in their own logs. A liveness heartbeat also returns the highest position that the receiver
 * announced before its current run. If that exceeds the position with which the run began, the receiver has lost
 * batches.
 *
 * The part of a liveness heartbeat that this file owns is a list of little-endian doubles:
 *
 *   own incarnation | own position | 1 to request a response | receiver's position
 *   and for each of the receiver's latest runs: incarnation | position before that run
 */
import { BoundedMap } from '@tessera/base';
import type { KnownPosition } from '../region/amnesia-record.ts';

/** Delayed liveness heartbeats of earlier runs must not look like a new run. */
const RUNS_KEPT = 4;
/** More than the stores that share regions with one store. The store that has been silent for longest is forgotten. */
const STORES_MAX = 1024;
const FIXED_FIELDS = 4;

export interface Announcement {
  readonly incarnation: number;
  readonly position: number;
  readonly wantsResponse: boolean;
  /** The highest position that the sender has seen from earlier runs of the receiver. */
  readonly seenBefore: number;
}

export class StorePositions {
  readonly #known = new BoundedMap<number, KnownPosition>(STORES_MAX);
  /** The stores that may have evidence against this one, and have sent it no liveness heartbeat since it started. */
  readonly #unheard: Set<number>;

  constructor(stored: readonly (readonly [number, KnownPosition])[]) {
    for (const [storeId, known] of stored) this.#known.set(storeId, known);
    this.#unheard = new Set(this.#known.keys());
  }

  get all(): readonly (readonly [number, KnownPosition])[] {
    return [...this.#known];
  }

  // HOT: every message passes here.
  /** Whether the store's evidence has been checked, so that its raft messages may be processed. */
  hasContact(storeId: number): boolean {
    return this.#unheard.size === 0 || !this.#unheard.has(storeId);
  }

  encode(to: number, incarnation: number, position: number): Uint8Array {
    const known = this.#known.get(to);
    const fields = [incarnation, position, this.#unheard.has(to) ? 1 : 0, known?.position ?? 0];
    fields.push(...(known?.runs.flat() ?? []));
    const view = new DataView(new ArrayBuffer(8 * fields.length));
    for (const [i, value] of fields.entries()) view.setFloat64(8 * i, value, true);
    return new Uint8Array(view.buffer);
  }

  /** Returns undefined for an invalid announcement. */
  decode(from: number, bytes: Uint8Array, ownIncarnation: number): Announcement | undefined {
    this.#unheard.delete(from);
    const length = Math.min(bytes.length >> 3, FIXED_FIELDS + 2 * RUNS_KEPT);
    if (length < FIXED_FIELDS) return undefined;
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    const fields = Array.from({ length }, (_, i) => view.getFloat64(8 * i, true));
    if (!fields.every((value) => Number.isSafeInteger(value) && value >= 0)) return undefined;
    // No log has this many batches, and the position must remain a safe integer when it continues above the evidence.
    if ((fields[3] ?? 0) > 2 ** 48) return undefined;
    const [incarnation = 0, position = 0, flag, seen = 0, ...runs] = fields;
    const own = runs.findIndex((value, i) => i % 2 === 0 && value === ownIncarnation);
    const seenBefore = own === -1 ? seen : (runs[own + 1] ?? 0);
    return { incarnation, position, wantsResponse: flag === 1, seenBefore };
  }

  /** Records an announcement, and returns what was new about it. */
  learn(from: number, { incarnation, position }: Announcement): 'run' | 'position' | undefined {
    const known = this.#known.get(from) ?? { position: 0, runs: [] };
    const isNewRun = !known.runs.some(([one]) => one === incarnation);
    if (!isNewRun && position <= known.position) return undefined;
    const runs = isNewRun ? [...known.runs, [incarnation, known.position] as const].slice(-RUNS_KEPT) : known.runs;
    this.#known.set(from, { position: Math.max(position, known.position), runs });
    return isNewRun ? 'run' : 'position';
  }
}
