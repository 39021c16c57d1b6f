/**
 * A timing wheel for the deadlines of calls in flight, used by the transport and the client. One timer per call would
 * cost more than the call itself (0.23 us for setTimeout and clearTimeout, plus a heap). Instead, a call is linked into
 * a slot of a ring and unlinked when it completes, and a single timer is armed for the first non-empty slot.
 *
 * A deadline fires at or after its time, and is late by less than one tick. An entry that is more than one revolution
 * away stays in its slot until a later revolution.
 *
 * HOT: add and remove allocate nothing.
 */
import { assert } from '@tessera/base';
import type { Clock, Timer } from './ports.ts';

/** The wheel's resolution: a tenth of the shortest sensible timeout for a network call. */
const TICK_MS = 10;
/** One revolution takes about 10 s. An entry with a longer timeout is visited once per revolution. */
const SLOTS = 1024;

/** An object with a deadline. Only the wheel may change the links. */
export interface WheelEntry {
  /** On the monotonic clock. Present and fixed while the entry is in the wheel. */
  readonly deadlineMs: number | undefined;
  wheelNext: WheelEntry | undefined;
  wheelPrevious: WheelEntry | undefined;
  /** Called once, after the entry has left the wheel. */
  expired(): void;
}

/** The head of a slot: an entry that is never due. */
class Slot implements WheelEntry {
  readonly deadlineMs = Number.POSITIVE_INFINITY;
  wheelNext: WheelEntry | undefined;
  wheelPrevious: WheelEntry | undefined;
  expired(): void {}
}

export class DeadlineWheel {
  readonly #clock: Clock;
  readonly #slots: readonly Slot[] = Array.from({ length: SLOTS }, () => new Slot());
  #size = 0;
  #timer: Timer | undefined;
  /** The tick the timer is armed for. */
  #armedTick = Number.POSITIVE_INFINITY;
  /** All ticks up to this one have been swept. */
  #sweptTick: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#sweptTick = Math.floor(clock.monotonicMs() / TICK_MS);
  }

  get size(): number {
    return this.#size;
  }

  add(entry: WheelEntry): void {
    assert(entry.deadlineMs !== undefined, 'deadline wheel: an entry has a deadline');
    const tick = Math.max(Math.ceil(entry.deadlineMs / TICK_MS), this.#sweptTick + 1);
    const slot = this.#slots[tick % SLOTS] as Slot;
    const next = slot.wheelNext;
    entry.wheelNext = next;
    entry.wheelPrevious = slot;
    if (next !== undefined) next.wheelPrevious = entry;
    slot.wheelNext = entry;
    this.#size++;
    if (tick < this.#armedTick) this.#arm(tick);
  }

  /** Does nothing when the entry is not in the wheel. */
  remove(entry: WheelEntry): void {
    const previous = entry.wheelPrevious;
    if (previous === undefined) return;
    const next = entry.wheelNext;
    previous.wheelNext = next;
    if (next !== undefined) next.wheelPrevious = previous;
    entry.wheelNext = undefined;
    entry.wheelPrevious = undefined;
    this.#size--;
  }

  /** Stops the wheel permanently and returns the pending entries in no particular order. */
  close(): WheelEntry[] {
    this.#timer?.cancel();
    this.#timer = undefined;
    // No tick is earlier than this value, so the timer is never armed again.
    this.#armedTick = Number.NEGATIVE_INFINITY;
    const entries: WheelEntry[] = [];
    for (const slot of this.#slots) {
      for (let entry = slot.wheelNext; entry !== undefined; entry = entry.wheelNext) entries.push(entry);
    }
    return entries;
  }

  #arm(tick: number): void {
    this.#timer?.cancel();
    this.#armedTick = tick;
    const delayMs = Math.max(0, tick * TICK_MS - this.#clock.monotonicMs());
    this.#timer = this.#clock.setTimer(delayMs, () => this.#sweep());
  }

  #sweep(): void {
    this.#timer = undefined;
    this.#armedTick = Number.POSITIVE_INFINITY;
    const nowMs = this.#clock.monotonicMs();
    const nowTick = Math.floor(nowMs / TICK_MS);
    const from = Math.max(this.#sweptTick + 1, nowTick - SLOTS + 1);
    this.#sweptTick = nowTick;
    const due: WheelEntry[] = [];
    for (let tick = from; tick <= nowTick; tick++) {
      for (let entry = this.#slots[tick % SLOTS]?.wheelNext; entry !== undefined; entry = entry.wheelNext) {
        if ((entry.deadlineMs as number) <= nowMs) due.push(entry);
      }
    }
    for (const entry of due) this.remove(entry);
    // Armed before the callbacks, which may add entries or close the wheel.
    this.#armNext(nowTick);
    for (const entry of due) entry.expired();
  }

  #armNext(nowTick: number): void {
    if (this.#size === 0) return;
    for (let tick = nowTick + 1; tick <= nowTick + SLOTS; tick++) {
      if ((this.#slots[tick % SLOTS] as Slot).wheelNext !== undefined) {
        this.#arm(tick);
        return;
      }
    }
  }
}
