/**
 * A store's view of resource groups: how many request units each has consumed, and which group runs next under load.
 *
 * Each group and priority has its own classes in the scheduler. As in TiKV, a higher priority goes first, and the groups
 * of one priority share the store in proportion to their rates.
 */
import { UNITS_A_MS, UNITS_A_WRITTEN_BYTE } from '@tessera/codec';
import type { Tasks, WorkClass } from '@tessera/env';
import { levelsOf } from './steps.ts';

type ParentClasses = Pick<Tasks, 'short' | 'long' | 'background'>;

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

export class Group {
  readonly name: string;
  settings: GroupSettings;
  /** Request units consumed since the store started. */
  units = 0;
  /** Requests that had to wait. */
  waited = 0;
  #weight = 1;
  readonly #parents: ParentClasses;
  readonly #lanes: (Lane | undefined)[] = [];

  constructor(settings: GroupSettings, parents: ParentClasses) {
    this.name = settings.name;
    this.settings = settings;
    this.#parents = parents;
  }

  /** The group's rate, as a fraction of the largest. */
  get weight(): number {
    return this.#weight;
  }

  set weight(weight: number) {
    this.#weight = weight;
    for (const lane of this.#lanes) lane?.setWeight(weight);
  }

  /** Priority 0 is background work. */
  lane(priority: number): Lane {
    return (this.#lanes[priority] ??= new Lane(this, priority, this.#parents));
  }
}

/** The classes of work for one group and priority. */
export class Lane {
  readonly group: Group;
  readonly isBackground: boolean;
  readonly short: WorkClass;
  /** The classes for the steps of long requests. */
  readonly levels: readonly WorkClass[];
  readonly #long: WorkClass;

  constructor(group: Group, priority: number, { short, long, background }: ParentClasses) {
    this.group = group;
    this.isBackground = priority === 0;
    const within = (parent: WorkClass): WorkClass =>
      (this.isBackground ? background : parent).subclass(group.weight, priority - PRIORITY_MIDDLE);
    this.short = within(short);
    this.#long = within(long);
    this.levels = levelsOf(this.#long);
  }

  setWeight(weight: number): void {
    this.short.setWeight(weight);
    this.#long.setWeight(weight);
  }

  /** Charges for what the scheduler cannot time, such as replicating, applying and compacting a write. */
  charge(units: number): void {
    this.group.units += units;
    this.short.charge(units / UNITS_A_MS);
    this.#long.charge(units / UNITS_A_MS);
  }

  /** Charges for CPU time and written bytes, without the fixed cost per request. */
  chargeWork(cpuMs: number, writtenBytes: number): void {
    this.charge(cpuMs * UNITS_A_MS + writtenBytes * UNITS_A_WRITTEN_BYTE);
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
  readonly #parents: ParentClasses;

  constructor(parents: ParentClasses) {
    this.#parents = parents;
    this.#default = new Group(defaultSettings(), parents);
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
        const group = this.#groups.get(one.name) ?? new Group(one, this.#parents);
        group.settings = one;
        group.weight = Math.max(1, Math.min(one.rate, largest)) / largest;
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
}

function keyspaceOf(context: ResourceContext | undefined): number {
  const value = context?.keyspace?.value ?? 0;
  return typeof value === 'number' ? value : value.keyspaceId;
}

function defaultSettings(): GroupSettings {
  const background = { burstLimit: -1, backgroundJobs: [], backgroundPercent: 0 };
  return { name: DEFAULT_GROUP, priority: PRIORITY_MIDDLE, rate: UNLIMITED_RATE, ...background };
}
