/**
 * The per-store settings that administrators control: weights and limits. They are persisted under TiKV PD's keys where
 * such keys exist. A store without a record has the defaults.
 */
import { fromUtf8 } from '@tessera/base';
import type { TemporarySettings } from '../config/temporary.ts';
import type { Keys } from '../state/keys.ts';
import type { PdStorage } from '../state/pd-storage.ts';
import type { LimitType, StoreRates } from './store-view.ts';

export interface StoreWeights {
  readonly leader: number;
  readonly region: number;
}

const EVEN: StoreWeights = { leader: 1, region: 1 };

export class StoreSettings {
  readonly #storage: PdStorage;
  readonly #keys: Keys;
  readonly #defaults: () => StoreRates;
  readonly #temporary: TemporarySettings;
  readonly #weights = new Map<number, StoreWeights>();
  readonly #limits = new Map<number, Partial<StoreRates>>();

  constructor(storage: PdStorage, keys: Keys, defaults: () => StoreRates, temporary: TemporarySettings) {
    this.#temporary = temporary;
    this.#storage = storage;
    this.#keys = keys;
    this.#defaults = defaults;
    for (const { key, value } of storage.list(keys.storeWeightPrefix)) {
      const [id, what] = key.slice(keys.storeWeightPrefix.length).split('/');
      if (what === 'leader' || what === 'region') {
        this.#weights.set(Number(id), { ...this.weightsOf(Number(id)), [what]: Number(fromUtf8(value)) });
      }
    }
    const limits = storage.get(keys.storeLimits);
    if (limits === undefined) return;
    for (const [id, rates] of Object.entries(JSON.parse(fromUtf8(limits)) as Record<string, Partial<StoreRates>>)) {
      this.#limits.set(Number(id), rates);
    }
  }

  weightsOf(storeId: number): StoreWeights {
    return this.#weights.get(storeId) ?? EVEN;
  }

  /** Returns the effective limits, in regions per minute. */
  limitsOf(storeId: number): StoreRates {
    const { values } = this.#temporary;
    const own = this.#limits.get(storeId);
    const rate = (type: LimitType): number => {
      const temporary = values[`${type}-${storeId}`] ?? own?.[type] ?? values[`schedule.default-store-limit.${type}`];
      return typeof temporary === 'number' ? temporary : this.#defaults()[type];
    };
    return { 'add-peer': rate('add-peer'), 'remove-peer': rate('remove-peer') };
  }

  /** Returns the limits without temporary overrides. These are the ones that PD displays. */
  lastingLimitsOf(storeId: number): StoreRates {
    return { ...this.#defaults(), ...this.#limits.get(storeId) };
  }

  async setWeights(storeId: number, weights: StoreWeights): Promise<void> {
    await this.#storage.change(async () => {
      await this.#storage.write([
        { key: this.#keys.storeWeight(storeId, 'leader'), value: String(weights.leader) },
        { key: this.#keys.storeWeight(storeId, 'region'), value: String(weights.region) },
      ]);
      this.#weights.set(storeId, weights);
    });
  }

  async setLimits(storeIds: readonly number[], types: readonly LimitType[], rate: number): Promise<void> {
    await this.#storage.change(async () => {
      const rates = Object.fromEntries(types.map((type) => [type, rate]));
      const next = new Map(this.#limits);
      for (const id of storeIds) next.set(id, { ...next.get(id), ...rates });
      await this.#save(next);
    });
  }

  /** Deletes the settings of a permanently removed store. */
  async forget(storeId: number): Promise<void> {
    await this.#storage.change(async () => {
      if (this.#weights.has(storeId)) {
        await this.#storage.write([
          { key: this.#keys.storeWeight(storeId, 'leader'), value: undefined },
          { key: this.#keys.storeWeight(storeId, 'region'), value: undefined },
        ]);
        this.#weights.delete(storeId);
      }
      if (!this.#limits.has(storeId)) return;
      const next = new Map(this.#limits);
      next.delete(storeId);
      await this.#save(next);
    });
  }

  async #save(limits: ReadonlyMap<number, Partial<StoreRates>>): Promise<void> {
    await this.#storage.write([{ key: this.#keys.storeLimits, value: JSON.stringify(Object.fromEntries(limits)) }]);
    this.#limits.clear();
    for (const [id, rates] of limits) this.#limits.set(id, rates);
  }
}
