/**
 * A store's view of resource groups: how many request units each has consumed, and which group runs next under load.
 *
 * A group's `used` is its consumed request units divided by its rate, which is its virtual time in seconds. The group
 * with the lowest value runs first. An idle group does not accumulate credit: it resumes at the virtual time of the
 * other groups (start-time fair queueing).
 */

export interface GroupSettings {
  /** The name of a keyspace's group is prefixed with the keyspace id: `7/report`. */
  readonly name: string;
  /** From 1 to 16. Higher priorities run first. */
  readonly priority: number;
  /** Request units per second. A value of 2^31-1 or more counts as the rate of the largest group. */
  readonly rate: number;
  /** Request units that can be saved up for bursts, or -1 for no limit. Clients enforce this. */
  readonly burstLimit: number;
  /** Requests whose source ends with one of these are background work. */
  readonly backgroundJobs: readonly string[];
  /** The percentage of the store's time that background work may use. 0 allows all idle time. */
  readonly backgroundPercent: number;
}

const DEFAULT_GROUP = 'default';
const PRIORITY_MAX = 16;
const PRIORITY_MIDDLE = 8;
const UNLIMITED_RATE = 0x7fff_ffff;
/** The lower bound for the rate of the largest group, as in TiKV. */
const LARGEST_RATE_MIN = 10_000;

/** Request units per millisecond of CPU time: the default of PD's clients. */
export const UNITS_A_MS = 1 / 3;
const UNITS_A_READ = 1 / 8;
const UNITS_A_READ_BYTE = 1 / 65_536;
const UNITS_A_WRITE = 1;
const UNITS_A_WRITTEN_BYTE = 1 / 1024;

export function unitsOf(reads: boolean, readBytes: number, writtenBytes: number): number {
  return reads
    ? UNITS_A_READ + readBytes * UNITS_A_READ_BYTE
    : UNITS_A_WRITE + writtenBytes * UNITS_A_WRITTEN_BYTE + readBytes * UNITS_A_READ_BYTE;
}

export class Group {
  readonly name: string;
  settings: GroupSettings;
  /** Request units consumed since the store started. */
  units = 0;
  /** Requests that had to wait. */
  waited = 0;
  used = 0;
  /** The increase of {@link used} per request unit. */
  weight = 1;
  readonly #lanes: Lane[] = [];

  constructor(settings: GroupSettings) {
    this.name = settings.name;
    this.settings = settings;
  }

  charge(units: number): void {
    this.units += units;
    this.used += units * this.weight;
  }

  /** Charges for CPU time and written bytes, without the fixed cost per request. */
  chargeWork(cpuMs: number, writtenBytes: number): void {
    this.charge(cpuMs * UNITS_A_MS + writtenBytes * UNITS_A_WRITTEN_BYTE);
  }

  /** Priority 0 is background work. */
  lane(priority: number): Lane {
    return (this.#lanes[priority] ??= new Lane(this, priority));
  }
}

/** A request that may have to queue. */
export interface Admissible {
  /** `waited` is true if the request was queued. */
  run(waited: boolean): void;
  /** Called if the queue is full. */
  refuse(): void;
}

/** The FIFO queue for one group and priority. */
export class Lane {
  readonly group: Group;
  readonly priority: number;
  readonly isBackground: boolean;
  #waiting: Admissible[] = [];
  /** The index of the first queued request. `Array.shift` is avoided because it moves all other elements. */
  #next = 0;

  constructor(group: Group, priority: number) {
    this.group = group;
    this.priority = priority;
    this.isBackground = priority === 0;
  }

  get isEmpty(): boolean {
    return this.#next === this.#waiting.length;
  }

  push(request: Admissible): void {
    this.#waiting.push(request);
  }

  /** The lane must not be empty. */
  shift(): Admissible {
    const next = this.#waiting[this.#next++] as Admissible;
    if (this.#next >= 1024 || this.isEmpty) {
      this.#waiting = this.#waiting.slice(this.#next);
      this.#next = 0;
    }
    return next;
  }

  /** Returns whether this lane's requests run before those of `other`. */
  precedes(other: Lane): boolean {
    return this.priority === other.priority ? this.group.used < other.group.used : this.priority > other.priority;
  }
}

export interface ResourceContext {
  /** The keyspace field of the request context. */
  readonly keyspace?: { readonly kind: string; readonly value: number | { readonly keyspaceId: number } } | undefined;
  readonly requestSource: string;
  readonly resourceControlContext:
    | { readonly resourceGroupName: string; readonly overridePriority: number }
    | undefined;
}

export class Groups {
  #groups = new Map<string, Group>();
  /** The groups of each keyspace, by their names without the prefix. */
  #byKeyspace = new Map<number, Map<string, Group>>();
  #default: Group;
  /** The virtual time of the group that was served last. */
  #floor = 0;

  constructor() {
    this.#default = new Group(defaultSettings());
    this.#groups.set(DEFAULT_GROUP, this.#default);
  }

  /** Whether anything beyond the default group is configured. */
  get matters(): boolean {
    return this.#groups.size > 1 || this.#default.settings.backgroundJobs.length > 0;
  }

  [Symbol.iterator](): IterableIterator<Group> {
    return this.#groups.values();
  }

  /** Replaces the set of groups. */
  configure(settings: readonly GroupSettings[]): void {
    const wanted = settings.some(({ name }) => name === DEFAULT_GROUP) ? settings : [defaultSettings(), ...settings];
    let largest = LARGEST_RATE_MIN;
    for (const { rate } of wanted) if (rate < UNLIMITED_RATE) largest = Math.max(largest, rate);
    this.#groups = new Map(
      wanted.map((one) => {
        const group = this.#groups.get(one.name) ?? new Group(one);
        group.settings = one;
        group.weight = 1 / Math.max(1, Math.min(one.rate, largest));
        return [one.name, group];
      }),
    );
    this.#default = this.#groups.get(DEFAULT_GROUP) as Group;
    this.#byKeyspace = new Map();
    for (const [name, group] of this.#groups) {
      const [keyspace, own] = name.split('/');
      if (own === undefined) continue;
      const groups = this.#byKeyspace.get(Number(keyspace)) ?? new Map<string, Group>();
      this.#byKeyspace.set(Number(keyspace), groups.set(own, group));
    }
  }

  laneOf(context: ResourceContext | undefined): Lane {
    const control = context?.resourceControlContext;
    const group = this.#groupOf(context, control?.resourceGroupName ?? DEFAULT_GROUP);
    const source = context?.requestSource ?? '';
    if (source !== '' && this.#isBackground(group, source)) return group.lane(0);
    const priority = control?.overridePriority || group.settings.priority || PRIORITY_MIDDLE;
    return group.lane(Math.min(PRIORITY_MAX, priority));
  }

  /** A keyspace's own groups, including its default group, take precedence over the cluster's. */
  #groupOf(context: ResourceContext | undefined, name: string): Group {
    const own = this.#byKeyspace.size === 0 ? undefined : this.#byKeyspace.get(keyspaceOf(context));
    return own?.get(name) ?? this.#groups.get(name) ?? own?.get(DEFAULT_GROUP) ?? this.#default;
  }

  /** Uses the group's background job types or, as in TiKV, those of the default group if it has none. */
  #isBackground(group: Group, source: string): boolean {
    const own = group.settings.backgroundJobs;
    const jobs = own.length > 0 ? own : this.#default.settings.backgroundJobs;
    return jobs.length > 0 && jobs.includes(source.slice(source.lastIndexOf('_') + 1));
  }

  /** Called when a request of `group` arrives. */
  joins(group: Group): void {
    if (group.used < this.#floor) group.used = this.#floor;
  }

  /** Called when a request of `group` is served. */
  serves(group: Group): void {
    this.#floor = group.used;
  }
}

function keyspaceOf(context: ResourceContext | undefined): number {
  const value = context?.keyspace?.value ?? 0;
  return typeof value === 'number' ? value : value.keyspaceId;
}

function defaultSettings(): GroupSettings {
  const background = { burstLimit: -1, backgroundJobs: [], backgroundPercent: 0 };
  return { name: DEFAULT_GROUP, priority: PRIORITY_MIDDLE, rate: UNLIMITED_RATE, ...background };
}
