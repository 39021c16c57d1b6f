/**
 * Shares a busy store among resource groups. While the event loop keeps up, a request runs immediately. Requests that
 * exceed the time budget of an iteration are queued, and the groups that have used the least of their rate run first:
 *
 *   request --> budget left and nothing queued --> run
 *           \-> its lane --> next iteration: highest priority first, then the least used group --> run
 *
 * This corresponds to the priority queues of TiKV's thread pools (`components/resource_control`). Clients enforce a
 * group's overall rate limit by fetching request units from PD.
 */
import { type Clock, sleep, type Tasks, type Timer } from '@tessera/env';
import { BackgroundTime } from './background-time.ts';
import { type Admissible, type GroupSettings, Groups, type Lane, type ResourceContext, UNITS_A_MS } from './lanes.ts';

/** The time budget for requests per event-loop iteration, which is also the interval between scheduling decisions. */
const SLICE_MS = 1;
/** Bounds an iteration when the clock does not advance during it, as in simulations. */
const REQUESTS_PER_ITERATION = 256;
/** Every Nth pick ignores priorities, so that no priority starves. */
const FAIR_EVERY = 16;
/** Maximum number of queued requests across all groups. Further requests are rejected. */
const WAITING_MAX = 65_536;

export class ResourceControl {
  /** False if there are no groups or `resource-control.enabled` is off. Requests then bypass admission. */
  active = false;
  readonly groups = new Groups();
  readonly background: BackgroundTime;
  readonly #clock: Clock;
  readonly #tasks: Tasks;
  /** The lanes that have queued requests. */
  readonly #waiting = new Set<Lane>();
  #waitingCount = 0;
  #picks = 0;
  #deferred = false;
  #timer: Timer | undefined;
  #spentMs = 0;
  #ran = 0;
  #enabled = true;

  constructor({ clock, tasks }: { readonly clock: Clock; readonly tasks: Tasks }) {
    this.#clock = clock;
    this.#tasks = tasks;
    this.background = new BackgroundTime(clock);
  }

  get waiting(): number {
    return this.#waitingCount;
  }

  set enabled(enabled: boolean) {
    this.#enabled = enabled;
    this.active = enabled && this.groups.matters;
  }

  configure(settings: readonly GroupSettings[]): void {
    this.groups.configure(settings);
    this.background.percentMax = Math.max(0, ...settings.map(({ backgroundPercent }) => backgroundPercent));
    this.active = this.#enabled && this.groups.matters;
  }

  /** Returns undefined if resource control is inactive. */
  laneOf(context: ResourceContext | undefined): Lane | undefined {
    return this.active ? this.groups.laneOf(context) : undefined;
  }

  /** Runs `request` now or queues it. */
  admit(lane: Lane, request: Admissible): void {
    this.groups.joins(lane.group);
    const isFree = this.#waitingCount === 0 && this.#spentMs < SLICE_MS && this.#ran < REQUESTS_PER_ITERATION;
    if (isFree && (!lane.isBackground || this.background.waitMs() === 0)) {
      this.#run(lane, request, false);
    } else if (this.#waitingCount >= WAITING_MAX) {
      request.refuse();
      return;
    } else {
      this.#waitingCount++;
      lane.group.waited++;
      lane.push(request);
      this.#waiting.add(lane);
    }
    this.#wake();
  }

  /** Drops all queued requests. */
  close(): void {
    this.#timer?.cancel();
    this.#waiting.clear();
    this.#waitingCount = 0;
  }

  #run(lane: Lane, request: Admissible, waited: boolean): void {
    this.groups.serves(lane.group);
    const startedMs = this.#clock.monotonicMs();
    request.run(waited);
    const tookMs = this.#clock.monotonicMs() - startedMs;
    this.#spentMs += tookMs;
    this.#ran++;
    this.charge(lane, tookMs);
  }

  /** Charges `lane` for `tookMs` of work. `isStep` is set for work other than requests. */
  charge(lane: Lane, tookMs: number, isStep = false): void {
    lane.group.charge(tookMs * UNITS_A_MS);
    this.background.took(tookMs, lane.isBackground, isStep);
  }

  /**
   * For work other than requests, to call between its steps. Charges the last step and resolves when the next may
   * start.
   */
  async rest(lane: Lane, tookMs: number): Promise<void> {
    this.charge(lane, tookMs, true);
    const waitMs = lane.isBackground ? this.background.waitMs(true) : 0;
    if (waitMs > 0) await sleep(this.#clock, waitMs);
  }

  #wake(): void {
    if (this.#deferred) return;
    this.#deferred = true;
    this.#tasks.defer(() => this.#runSlice());
  }

  #runSlice(): void {
    this.#deferred = false;
    this.#spentMs = 0;
    this.#ran = 0;
    while (this.#waitingCount > 0 && this.#spentMs < SLICE_MS && this.#ran < REQUESTS_PER_ITERATION) {
      const lane = this.#pick();
      if (lane === undefined) {
        this.#timer ??= this.#clock.setTimer(this.background.waitMs(), () => {
          this.#timer = undefined;
          this.#wake();
        });
        return;
      }
      const next = lane.shift();
      if (lane.isEmpty) this.#waiting.delete(lane);
      this.#waitingCount--;
      this.#run(lane, next, true);
    }
    if (this.#waitingCount > 0) this.#wake();
  }

  /** Returns undefined if only background work is queued and it has used up its share. */
  #pick(): Lane | undefined {
    const byUse = ++this.#picks % FAIR_EVERY === 0;
    const mayBackground = this.background.waitMs() === 0;
    let best: Lane | undefined;
    for (const lane of this.#waiting) {
      if (lane.isBackground && !mayBackground) continue;
      if (best === undefined || (byUse ? lane.group.used < best.group.used : lane.precedes(best))) best = lane;
    }
    return best;
  }
}
