/**
 * TiKV PD's meta-service groups: external services that store the metadata of keyspaces. PD only records which keyspace
 * belongs to which group, and the addresses of each group. A new keyspace is assigned to the enabled group with the
 * fewest keyspaces.
 */
import { fromUtf8 } from '@tessera/base';
import type { Keys } from '../state/keys.ts';
import type { PdStorage, Write } from '../state/pd-storage.ts';

/** The key in a keyspace's config that names its group. */
export const GROUP_KEY = 'meta_service_group_id';
/** This key is added to a keyspace's config in responses, but is not stored. */
const ADDRESSES_KEY = 'meta_service_group_addrs';

export interface MetaServiceStatus {
  readonly assignment_count: number;
  readonly enabled: boolean;
}

const NEW: MetaServiceStatus = { assignment_count: 0, enabled: false };

export class MetaServiceGroups {
  readonly #storage: PdStorage;
  readonly #keys: Keys;

  constructor(storage: PdStorage, keys: Keys) {
    this.#storage = storage;
    this.#keys = keys;
  }

  /** Addresses by group. */
  all(): ReadonlyMap<string, string> {
    const suffix = '/addresses';
    const prefix = this.#keys.metaServiceGroupPrefix;
    return new Map(
      this.#storage
        .list(prefix)
        .filter(({ key }) => key.endsWith(suffix))
        .map(({ key, value }) => [
          Buffer.from(key.slice(prefix.length, -suffix.length), 'latin1').toString(),
          fromUtf8(value),
        ]),
    );
  }

  statusOf(id: string): MetaServiceStatus {
    const bytes = this.#storage.get(this.#keyOf(id, 'status'));
    return bytes === undefined ? NEW : (JSON.parse(fromUtf8(bytes)) as MetaServiceStatus);
  }

  #keyOf(id: string, what: 'status' | 'addresses'): string {
    return `${this.#keys.metaServiceGroupPrefix}${Buffer.from(id).toString('latin1')}/${what}`;
  }

  #saved(id: string, changes: Partial<MetaServiceStatus>): Write {
    return { key: this.#keyOf(id, 'status'), value: JSON.stringify({ ...this.statusOf(id), ...changes }) };
  }

  /**
   * Sets the addresses of groups; undefined removes a group. `isUsed` returns whether any keyspace belongs to a group.
   * Returns an error message if the change is rejected.
   */
  patch(
    changes: ReadonlyMap<string, string | undefined>,
    isUsed: (id: string) => boolean,
  ): Promise<string | undefined> {
    return this.#storage.change(async () => {
      const used = [...changes].find(([id, addresses]) => addresses === undefined && isUsed(id));
      if (used !== undefined) return `cannot delete meta-service group with assigned keyspaces: ${used[0]}`;
      await this.#storage.write(
        [...changes].flatMap(([id, value]): Write[] => [
          { key: this.#keyOf(id, 'addresses'), value },
          ...(value === undefined ? [{ key: this.#keyOf(id, 'status'), value }] : []),
        ]),
      );
      return undefined;
    });
  }

  /** Returns false if the group does not exist. */
  setStatus(id: string, changes: Partial<MetaServiceStatus>): Promise<boolean> {
    return this.#storage.change(async () => {
      if (!this.all().has(id)) return false;
      await this.#storage.write([this.#saved(id, changes)]);
      return true;
    });
  }

  /** Selects the group for a new keyspace, or returns undefined if no group is enabled. */
  pick(): string | undefined {
    const enabled = [...this.all().keys()].filter((id) => this.statusOf(id).enabled);
    const count = (id: string): number => this.statusOf(id).assignment_count;
    return enabled.sort((a, b) => count(a) - count(b))[0];
  }

  /** Returns why a keyspace cannot move to the group, or undefined if it can. */
  refuses(id: string): string | undefined {
    if (!this.all().has(id)) return 'unknown meta-service group';
    return this.statusOf(id).enabled ? undefined : 'meta-service group is disabled';
  }

  /** Returns the writes that update the counts when a keyspace moves from one group to another. */
  moved(from: string | undefined, to: string | undefined): Write[] {
    if (from === to) return [];
    const left = from === undefined ? 0 : this.statusOf(from).assignment_count;
    return [
      ...(from === undefined || left === 0 ? [] : [this.#saved(from, { assignment_count: left - 1 })]),
      ...(to === undefined ? [] : [this.#saved(to, { assignment_count: this.statusOf(to).assignment_count + 1 })]),
    ];
  }

  /** Returns a keyspace's config as it appears in responses. */
  shown(config: ReadonlyMap<string, string>): Map<string, string> {
    const addresses = config.has(GROUP_KEY) ? this.all().get(config.get(GROUP_KEY) ?? '') : undefined;
    return new Map([...this.kept(config), ...(addresses === undefined ? [] : [[ADDRESSES_KEY, addresses] as const])]);
  }

  /** Returns a keyspace's config as it is stored. */
  kept(config: ReadonlyMap<string, string>): Map<string, string> {
    return new Map([...config].filter(([key]) => key !== ADDRESSES_KEY));
  }
}
