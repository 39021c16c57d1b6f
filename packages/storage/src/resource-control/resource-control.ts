/**
 * Admits requests to the scheduler, and accounts for what each resource group consumes. While the event loop keeps up,
 * a request runs immediately. Otherwise it waits in the class of its group and priority (`lanes.ts`).
 *
 * This corresponds to the priority queues of TiKV's thread pools (`components/resource_control`). Clients enforce a
 * group's overall rate limit by fetching request units from PD.
 */
import { UNITS_A_MS } from '@tessera/codec';
import { type Clock, sleep, type Tasks, type Timer, type WorkClass } from '@tessera/env';
import { BackgroundTime } from './background-time.ts';
import { type GroupSettings, Groups, type Lane, type ResourceContext } from './lanes.ts';

/** Maximum number of queued requests across all groups. Further requests are rejected. */
const WAITING_MAX = 65_536;

/** A request that may have to queue. */
export interface Admissible {
  /** `waited` is true if the request was queued. */
  run(waited: boolean): void;
  /** Called if the queue is full. */
  refuse(): void;
}

export class ResourceControl {
  /** False if there are no groups or `resource-control.enabled` is off. */
  active = false;
  readonly groups: Groups;
  readonly background: BackgroundTime;
  readonly #clock: Clock;
  readonly #short: WorkClass;
  /** The requests of the groups' background jobs. It is suspended while they have used up their share. */
  readonly #limited: WorkClass;
  #waiting = 0;
  #timer: Timer | undefined;
  #enabled = true;
  #isClosed = false;
  /** Whether a request is being timed, which includes any steps that it runs at once. */
  #isTiming = false;

  constructor({ clock, tasks }: { readonly clock: Clock; readonly tasks: Tasks }) {
    this.#clock = clock;
    this.#short = tasks.short;
    this.#limited = tasks.background.subclass(1);
    this.groups = new Groups({ short: tasks.short, long: tasks.long, background: this.#limited });
    this.background = new BackgroundTime(clock);
  }

  get waiting(): number {
    return this.#waiting;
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

  /** Runs `request` now or queues it. Without a lane, it waits in the class of its client. */
  admit(lane: Lane | undefined, request: Admissible, ofClient: WorkClass = this.#short): void {
    const work = lane?.short ?? ofClient;
    if (lane?.isBackground !== true && work.mayRun()) this.run(lane, request, false);
    else if (this.#waiting >= WAITING_MAX) request.refuse();
    else {
      this.#waiting++;
      if (lane !== undefined) lane.group.waited++;
      work.enqueue(() => {
        this.#waiting--;
        if (!this.#isClosed) this.run(lane, request, true);
      });
    }
  }

  /** Drops all queued requests. */
  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  /** Runs `request` without queueing it, at the expense of `lane`. */
  run(lane: Lane | undefined, request: Admissible, waited: boolean): void {
    if (lane === undefined) {
      request.run(waited);
      return;
    }
    const startedMs = this.#clock.monotonicMs();
    this.#isTiming = true;
    request.run(waited);
    this.#isTiming = false;
    this.charge(lane, this.#clock.monotonicMs() - startedMs);
  }

  /** Records `tookMs` of work for `lane`. `isStep` is set for work other than requests. */
  charge(lane: Lane, tookMs: number, isStep = false): void {
    if (this.#isTiming) return;
    lane.group.units += tookMs * UNITS_A_MS;
    this.background.took(tookMs, lane.isBackground, isStep);
    if (lane.isBackground && this.#timer === undefined && !this.#isClosed) this.#limitBackground();
  }

  /** Records the time of a reader thread. That of a foreground query leaves the event loop to background work. */
  chargeReader(lane: Lane, tookMs: number): void {
    if (lane.isBackground) this.charge(lane, tookMs);
    else lane.group.units += tookMs * UNITS_A_MS;
  }

  #limitBackground(): void {
    const waitMs = this.background.waitMs();
    this.#limited.setSuspended(waitMs > 0);
    this.#timer = waitMs > 0 ? this.#clock.setTimer(waitMs, () => this.#limitBackground()) : undefined;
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
}
