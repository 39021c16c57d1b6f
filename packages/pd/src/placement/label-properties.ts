/**
 * Properties attached to store labels (`config set label-property`). Only `reject-leader` has an effect: stores with
 * such a label hold no leaders.
 */
import { fromUtf8 } from '@tessera/base';
import type { PdStorage } from '../state/pd-storage.ts';
import { type Labelled, labelOf } from './rule.ts';

const REJECT_LEADER = 'reject-leader';

type Properties = Readonly<Record<string, readonly { readonly key: string; readonly value: string }[]>>;

export class LabelProperties {
  readonly #storage: PdStorage;
  readonly #key: string;
  #all: Properties = {};

  constructor(storage: PdStorage, key: string) {
    this.#storage = storage;
    this.#key = key;
    const saved = storage.get(key);
    if (saved !== undefined) this.#all = JSON.parse(fromUtf8(saved)) as Properties;
  }

  /** The labels by property, in the format that TiKV PD returns. */
  get all(): Properties {
    return this.#all;
  }

  /** Adds a label to a property, or removes it. */
  async change(
    property: string,
    label: { readonly key: string; readonly value: string },
    isSet: boolean,
  ): Promise<void> {
    await this.#storage.change(async () => {
      const others = (this.#all[property] ?? []).filter(({ key, value }) => key !== label.key || value !== label.value);
      const labels = isSet ? [...others, label] : others;
      const next: Properties = { ...this.#all, [property]: labels };
      const kept = Object.fromEntries(Object.entries(next).filter(([, list]) => list.length > 0));
      await this.#storage.write([{ key: this.#key, value: JSON.stringify(kept) }]);
      this.#all = kept;
    });
  }

  rejectsLeaders(store: Labelled): boolean {
    return this.#all[REJECT_LEADER]?.some(({ key, value }) => labelOf(store, key) === value) ?? false;
  }
}
