/** Keyspaces of API V2. `DEFAULT` (id 0) always exists; others are created over HTTP. */
import { fromLatin1 } from '@tessera/base';
import { KEYSPACE_ID_MAX } from '@tessera/codec';
import type { Clock } from '@tessera/env';
import { keyspaceFenceOf } from '@tessera/pd-client/copy-records';
import * as keyspacepb from '@tessera/proto/keyspacepb';
import * as pdpb from '@tessera/proto/pdpb';
import { KEYSPACE_NAME, type Keys } from '../state/keys.ts';
import { nextKeyspaceId } from '../state/keyspace-ids.ts';
import type { PdStorage, Write } from '../state/pd-storage.ts';
import { Failure, unknown } from './failure.ts';
import { GROUP_KEY, MetaServiceGroups } from './meta-service-groups.ts';

const DEFAULT_KEYSPACE = 'DEFAULT';
/** A keyspace's config is expected to have only a few entries. */
const MAX_CONFIG_ENTRIES = 100;

const { ENABLED, DISABLED, ARCHIVED, TOMBSTONE } = keyspacepb.KeyspaceState;
/** The allowed state transitions. Setting the current state again is always allowed. */
const TRANSITIONS: ReadonlyMap<number, readonly number[]> = new Map([
  [ENABLED, [DISABLED]],
  [DISABLED, [ENABLED, ARCHIVED]],
  [ARCHIVED, [TOMBSTONE]],
  [TOMBSTONE, []],
]);

export function notFound(what: string): Failure {
  return new Failure(pdpb.ErrorType.ENTRY_NOT_FOUND, `keyspace does not exist: ${what}`);
}

export class Keyspaces {
  readonly #storage: PdStorage;
  readonly #keys: Keys;
  readonly #clock: Clock;
  readonly metaServices: MetaServiceGroups;

  constructor(storage: PdStorage, keys: Keys, clock: Clock) {
    this.metaServices = new MetaServiceGroups(storage, keys);
    this.#storage = storage;
    this.#keys = keys;
    this.#clock = clock;
  }

  /** Creates `DEFAULT` and the named keyspaces if they do not exist. */
  async ensure(names: readonly string[]): Promise<void> {
    for (const name of [DEFAULT_KEYSPACE, ...names]) {
      if (this.byName(name) === undefined && this.refusalAsCopy(false) === undefined)
        await this.create(name, new Map());
    }
  }

  /** Call this before a client's request creates a keyspace or changes its state. See {@link keyspaceFenceOf}. */
  refusalAsCopy(isAsCopy: boolean, writer?: string): Failure | undefined {
    const reason = keyspaceFenceOf((key) => this.#storage.get(key), isAsCopy, writer);
    return reason === undefined ? undefined : unknown(reason);
  }

  byId(id: number): keyspacepb.KeyspaceMeta | undefined {
    const bytes = this.#storage.get(this.#keys.keyspaceMeta(id));
    return bytes === undefined ? undefined : this.#read(bytes);
  }

  #read(bytes: Uint8Array): keyspacepb.KeyspaceMeta {
    const meta = keyspacepb.KeyspaceMeta.decode(bytes);
    return Object.assign(meta, { config: this.metaServices.shown(meta.config) });
  }

  byName(name: string): keyspacepb.KeyspaceMeta | undefined {
    if (!KEYSPACE_NAME.test(name)) return undefined;
    const id = this.#storage.get(this.#keys.keyspaceId(name));
    return id === undefined ? undefined : this.byId(Number(Buffer.from(id).toString('latin1')));
  }

  /** Returns the keyspaces from `startId` on, sorted by ID. A `limit` of 0 means no limit. */
  all(startId = 0, limit = 0): keyspacepb.KeyspaceMeta[] {
    const kv = this.#storage.log.state.kv;
    const prefix = this.#keys.keyspaceMetaPrefix;
    const result = kv.range({ from: this.#keys.keyspaceMeta(startId), to: `${prefix}:`, limit });
    return typeof result === 'string' ? [] : result.kvs.map(({ value }) => this.#read(value));
  }

  /** Returns the ID of the first keyspace at or after `fromId`, or undefined if there is none. */
  nextId(fromId: number): number | undefined {
    const prefix = this.#keys.keyspaceMetaPrefix;
    const result = this.#storage.log.state.kv.range({
      from: this.#keys.keyspaceMeta(fromId),
      to: `${prefix}:`,
      limit: 1,
    });
    const key = typeof result === 'string' ? undefined : result.kvs[0]?.key;
    return key === undefined ? undefined : Number.parseInt(key.slice(prefix.length), 10);
  }

  /** Returns whether the keyspace runs its own garbage collection. */
  hasOwnGc(meta: keyspacepb.KeyspaceMeta): boolean {
    return meta.config.get('gc_management_type') === 'keyspace_level';
  }

  /** Creates a keyspace. Pass DISABLED as `state` if its regions must be split first. */
  create(
    name: string,
    config: ReadonlyMap<string, string>,
    state: number = ENABLED,
    wantedId?: number,
  ): Promise<Failure | keyspacepb.KeyspaceMeta> {
    return this.#storage.change(async () => {
      if (!KEYSPACE_NAME.test(name)) {
        const rule = 'must have 1 to 20 letters, digits, - or _';
        return new Failure(pdpb.ErrorType.INVALID_VALUE, `illegal keyspace name ${JSON.stringify(name)}: ${rule}`);
      }
      if (this.byName(name) !== undefined) {
        return new Failure(pdpb.ErrorType.DUPLICATED_ENTRY, `keyspace already exists: ${name}`);
      }
      if (wantedId !== undefined && this.byId(wantedId) !== undefined) {
        return new Failure(pdpb.ErrorType.DUPLICATED_ENTRY, `keyspace already exists: ${wantedId}`);
      }
      const id = wantedId ?? (name === DEFAULT_KEYSPACE ? 0 : nextKeyspaceId(this.#storage.log.state.kv, this.#keys));
      if (id > KEYSPACE_ID_MAX) return unknown('cannot create a keyspace: all keyspace IDs are in use');
      const now = Math.floor(this.#clock.wallMs() / 1000);
      const group = this.metaServices.pick();
      const settings = new Map([...config].filter(([key]) => key !== GROUP_KEY));
      if (group !== undefined) settings.set(GROUP_KEY, group);
      const meta = { name, state, createdAt: now, stateChangedAt: now, config: settings };
      return this.#save({ keyspace: { kind: 'id', value: id }, ...meta }, id, undefined);
    });
  }

  /** Removes a keyspace that has never been enabled. */
  async remove(meta: keyspacepb.KeyspaceMeta): Promise<void> {
    await this.#storage.change(() =>
      this.#storage.write([
        { key: this.#keys.keyspaceMeta(keyspaceIdOf(meta)), value: undefined },
        { key: this.#keys.keyspaceId(meta.name), value: undefined },
        ...this.metaServices.moved(meta.config.get(GROUP_KEY), undefined),
      ]),
    );
  }

  setState(id: number, state: number): Promise<Failure | keyspacepb.KeyspaceMeta> {
    return this.#storage.change(async () => {
      const meta = this.byId(id);
      if (meta === undefined) return notFound(`id ${id}`);
      if (meta.state === state) return meta;
      if (id === 0) return unknown('cannot modify default keyspace state');
      if (!(TRANSITIONS.get(meta.state) ?? []).includes(state)) {
        return unknown(`cannot change keyspace state from ${stateName(meta.state)} to ${stateName(state)}`);
      }
      const config = new Map(meta.config);
      if (state === TOMBSTONE) config.delete(GROUP_KEY);
      const stateChangedAt = Math.floor(this.#clock.wallMs() / 1000);
      return this.#save({ ...meta, config, state, stateChangedAt }, id, meta.config.get(GROUP_KEY));
    });
  }

  /** Changes a keyspace's config. An undefined value removes the key. */
  setConfig(id: number, changes: ReadonlyMap<string, string | undefined>): Promise<Failure | keyspacepb.KeyspaceMeta> {
    return this.#storage.change(async () => {
      const meta = this.byId(id);
      if (meta === undefined) return notFound(`id ${id}`);
      const config = new Map(meta.config);
      for (const [key, value] of changes) {
        if (value === undefined) config.delete(key);
        else config.set(key, value);
      }
      if (config.size > MAX_CONFIG_ENTRIES) return unknown(`more than ${MAX_CONFIG_ENTRIES} config entries`);
      const [from, to] = [meta.config.get(GROUP_KEY), config.get(GROUP_KEY)];
      const refusal = to === undefined || to === from ? undefined : this.metaServices.refuses(to);
      return refusal === undefined ? this.#save({ ...meta, config }, id, from) : unknown(refusal);
    });
  }

  /** `oldGroup` is the meta-service group to which the keyspace belonged before. */
  async #save(
    meta: Omit<keyspacepb.KeyspaceMetaInit, 'config'> & { readonly config: ReadonlyMap<string, string> },
    id: number,
    oldGroup: string | undefined,
  ): Promise<keyspacepb.KeyspaceMeta> {
    const value = keyspacepb.KeyspaceMeta.encode({ ...meta, config: this.metaServices.kept(meta.config) });
    const writes: Write[] = [
      { key: this.#keys.keyspaceMeta(id), value },
      { key: this.#keys.keyspaceId(meta.name ?? ''), value: fromLatin1(id.toString()) },
      ...this.metaServices.moved(oldGroup, meta.config.get(GROUP_KEY)),
    ];
    await this.#storage.write(writes);
    return this.#read(value);
  }
}

export function keyspaceIdOf(meta: keyspacepb.KeyspaceMeta): number {
  if (meta.keyspace === undefined) return 0;
  return meta.keyspace.kind === 'id' ? meta.keyspace.value : meta.keyspace.value.keyspaceId;
}

export function stateName(state: number): string {
  return Object.entries(keyspacepb.KeyspaceState).find(([, value]) => value === state)?.[0] ?? `state ${state}`;
}
