/**
 * Resource groups. Each group has a quota of request units per second, which clients acquire before they send requests.
 * Settings are stored under TiKV PD's keys, where stores watch them. Consumption is counted in memory and resets when
 * the leader changes.
 */
import { must } from '@tessera/base';
import type { Clock } from '@tessera/env';
import * as resource from '@tessera/proto/resource_manager';
import { NULL_KEYSPACE } from '../cluster/gc.ts';
import type { PdStorage } from '../state/pd-storage.ts';
import { ServiceLimits } from './service-limits.ts';
import { type Grant, TokenBucket, UNLIMITED_BURST } from './token-bucket.ts';

/** An error caused by an invalid request. */
export class ResourceGroupError extends Error {
  override name = 'ResourceGroupError';
  readonly isMissing: boolean;

  constructor(message: string, isMissing = false) {
    super(message);
    this.isMissing = isMissing;
  }
}

function invalid(what: string): ResourceGroupError {
  return new ResourceGroupError(`[PD:resourcemanager:ErrInvalidGroup]invalid group settings, please check ${what}`);
}

const DEFAULT_GROUP = 'default';
const UNLIMITED_RATE = 0x7fff_ffff;
const MIDDLE_PRIORITY = 8;
const PRIORITY_MAX = 16;
const NAME_LENGTH_MAX = 32;
const GROUPS_MAX = 10_000;

const SETTINGS = 'resource_group/settings/';
const KEYSPACE_SETTINGS = 'resource_group/keyspace/settings/';

type Consumption = resource.Consumption;

interface Group {
  settings: resource.ResourceGroup;
  readonly bucket: TokenBucket;
  readonly consumed: Consumption;
}

export class ResourceGroups {
  readonly #storage: PdStorage;
  readonly #clock: Clock;
  readonly limits: ServiceLimits;
  /** Keyed by {@link keyOf}. */
  readonly #groups = new Map<string, Group>();

  constructor(storage: PdStorage, clock: Clock) {
    this.#storage = storage;
    this.#clock = clock;
    this.limits = new ServiceLimits(storage, clock);
    for (const prefix of [SETTINGS, KEYSPACE_SETTINGS]) {
      for (const { key, value } of storage.list(prefix)) this.#take(key, resource.ResourceGroup.decode(value));
    }
  }

  list(keyspaceId: number, withStatistics: boolean): resource.ResourceGroupInit[] {
    const prefix = keyOf(keyspaceId, '');
    const found = [...this.#groups].filter(([key]) => key.startsWith(prefix)).map(([, group]) => group);
    if (!this.#groups.has(keyOf(keyspaceId, DEFAULT_GROUP))) found.push(this.#default(keyspaceId));
    return found.map((group) => shown(group, keyspaceId, withStatistics)).sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** Throws {@link ResourceGroupError} if the group does not exist. */
  get(keyspaceId: number, name: string, withStatistics: boolean): resource.ResourceGroupInit {
    return shown(this.#find(keyspaceId, name), keyspaceId, withStatistics);
  }

  async add(keyspaceId: number, group: resource.ResourceGroup | undefined): Promise<void> {
    const checked = check(group);
    await this.#storage.change(async () => {
      if (this.#groups.size >= GROUPS_MAX)
        throw new ResourceGroupError(`the maximum of ${GROUPS_MAX} resource groups is reached: delete one first`);
      await this.#save(keyspaceId, checked);
    });
  }

  async modify(keyspaceId: number, group: resource.ResourceGroup | undefined): Promise<void> {
    const checked = check(group);
    await this.#storage.change(async () => {
      const { settings } = this.#find(keyspaceId, checked.name);
      if (settings.mode !== checked.mode) {
        throw new ResourceGroupError(
          'only support reconfigure in same mode, maybe you should delete and create a new one',
        );
      }
      await this.#save(keyspaceId, checked);
    });
  }

  async remove(keyspaceId: number, name: string): Promise<void> {
    if (name === DEFAULT_GROUP) {
      throw new ResourceGroupError('[PD:resourcemanager:ErrDeleteReservedGroup]cannot delete reserved group');
    }
    await this.#storage.change(async () => {
      this.#find(keyspaceId, name);
      const key = keyOf(keyspaceId, name);
      await this.#storage.write([{ key, value: undefined }]);
      this.#groups.delete(key);
    });
  }

  /** Grants request units to a client. Returns undefined if the group does not exist. */
  request(keyspaceId: number, name: string, client: string, units: number, periodMs: number): Grant | undefined {
    const group =
      this.#groups.get(keyOf(keyspaceId, name)) ?? (name === DEFAULT_GROUP ? this.#default(keyspaceId) : undefined);
    const grant = group?.bucket.request(client, units, periodMs, this.#clock.monotonicMs());
    return grant && this.limits.apply(keyspaceId, grant);
  }

  consumed(keyspaceId: number, name: string, more: Consumption): void {
    const total = this.#groups.get(keyOf(keyspaceId, name))?.consumed as unknown as Record<string, number | bigint>;
    if (total === undefined) return;
    for (const [field, value] of Object.entries(more) as [string, number | bigint][]) {
      const before = total[field] ?? 0;
      total[field] = typeof value === 'bigint' ? BigInt(before) + value : Number(before) + value;
    }
  }

  #find(keyspaceId: number, name: string): Group {
    const group = this.#groups.get(keyOf(keyspaceId, name));
    if (group !== undefined) return group;
    if (name === DEFAULT_GROUP) return this.#default(keyspaceId);
    throw new ResourceGroupError(
      `[PD:resourcemanager:ErrGroupNotExists]the ${name} resource group does not exist`,
      true,
    );
  }

  /** The default group exists implicitly and is unlimited. */
  #default(keyspaceId: number): Group {
    const settings = { fillRate: UNLIMITED_RATE, burstLimit: UNLIMITED_BURST };
    const init = {
      name: DEFAULT_GROUP,
      mode: resource.GroupMode.RUMode,
      priority: MIDDLE_PRIORITY,
      rUSettings: { rU: { settings } },
    };
    return this.#take(keyOf(keyspaceId, DEFAULT_GROUP), copyOf(init));
  }

  async #save(keyspaceId: number, group: resource.ResourceGroup): Promise<void> {
    const key = keyOf(keyspaceId, group.name);
    await this.#storage.write([{ key, value: resource.ResourceGroup.encode(group) }]);
    this.#take(key, copyOf(group));
  }

  #take(key: string, settings: resource.ResourceGroup): Group {
    const { fillRate = 0, burstLimit = 0 } = settings.rUSettings?.rU?.settings ?? {};
    const known = this.#groups.get(key);
    const nowMs = this.#clock.monotonicMs();
    if (known !== undefined) {
      known.settings = settings;
      known.bucket.configure(fillRate, burstLimit, nowMs);
      return known;
    }
    const bucket = new TokenBucket(fillRate, burstLimit, nowMs);
    const group = { settings, bucket, consumed: new resource.Consumption() };
    this.#groups.set(key, group);
    return group;
  }
}

function keyOf(keyspaceId: number, name: string): string {
  return keyspaceId === NULL_KEYSPACE ? `${SETTINGS}${name}` : `${KEYSPACE_SETTINGS}${keyspaceId}/${name}`;
}

/** Returns a deep copy, because the bytes of a request are invalid after the call ends. */
function copyOf(group: resource.ResourceGroupInit): resource.ResourceGroup {
  return resource.ResourceGroup.decode(resource.ResourceGroup.encode(group));
}

function shown({ settings, bucket, consumed }: Group, keyspaceId: number, withStatistics: boolean) {
  return {
    ...settings,
    rUSettings: { rU: { settings: settings.rUSettings?.rU?.settings, tokens: bucket.tokens } },
    keyspaceId: { keyspace: { kind: 'value', value: keyspaceId } as const },
    rUStats: withStatistics ? consumed : undefined,
  };
}

function check(group: resource.ResourceGroup | undefined): resource.ResourceGroup {
  const name = group?.name ?? '';
  if (name === '' || name.length > NAME_LENGTH_MAX || name.includes('/')) throw invalid('the group name');
  const checked = must(group, 'a group with a name');
  if (checked.priority > PRIORITY_MAX) throw invalid('the group priority');
  if (checked.mode !== resource.GroupMode.RUMode) throw invalid('the group mode');
  if (checked.rUSettings?.rU?.settings === undefined) {
    throw new ResourceGroupError('invalid resource group settings, RU mode should set RU settings');
  }
  return checked;
}
