/**
 * Keeps the store's GC threshold durable, and at least as high as that of any store from which it receives data.
 *
 *      collected history  <=  threshold in memory,  saved threshold  <=  PD's safe point
 *
 * A safe point is saved before this store collects up to it. Snapshots, repaired ranges and raft streams, which carry
 * the deletions of a GC without compaction filters, state the threshold of their sender. So none of this needs PD.
 */
import { ignoreFault, probe, TesseraError } from '@tessera/base';
import { formatSafePoints, type GcSafePoints, hasAdvanced, laterSafePoints, parseSafePoints } from '@tessera/codec';
import { GcThreshold } from '@tessera/storage';
import type { ClusterState } from '../common/cluster-state.ts';

export class ThresholdKeeper {
  readonly threshold: GcThreshold = new GcThreshold();
  readonly #fetch: () => Promise<GcSafePoints>;
  readonly #state: ClusterState | undefined;
  /** The latest value that was passed to the cluster state, and the latest that is known to be on disk. */
  #saving: GcSafePoints;
  #saved: GcSafePoints;
  #formatted: { readonly of: GcSafePoints; readonly text: string } | undefined;

  /** An embedded database passes no `state`, because its store never starts without its PD. */
  constructor(fetch: () => Promise<GcSafePoints>, state: ClusterState | undefined) {
    this.#fetch = fetch;
    this.#state = state;
    this.#saved = parseSafePoints(state?.facts.gcThreshold ?? '') ?? { safePoint: 0n };
    this.#saving = this.#saved;
    this.threshold.raise(this.#saved);
  }

  /** HOT: the threshold, as it is sent to other stores. */
  get text(): string {
    const of = this.threshold.safePoints;
    if (this.#formatted?.of !== of) this.#formatted = { of, text: formatSafePoints(of) };
    return this.#formatted.text;
  }

  /** Returns PD's safe points once they are saved. The caller raises the threshold when it begins to use them. */
  async poll(): Promise<GcSafePoints> {
    const safePoints = await this.#fetch();
    await this.#save(safePoints);
    return safePoints;
  }

  /** Whether PD has a safe point that this store does not use yet. */
  async isBehind(): Promise<boolean> {
    return hasAdvanced(this.threshold.safePoints, await this.#fetch());
  }

  /** Like {@link poll}, but raises the threshold at once. */
  async refresh(): Promise<GcSafePoints> {
    const safePoints = await this.#fetch();
    this.threshold.raise(safePoints);
    await this.#save(safePoints);
    return safePoints;
  }

  /**
   * Adopts the threshold of a store that sends data. Returns undefined if it is durable already. TiKV
   * states none, so PD's safe point replaces it, unless PD is down.
   */
  receive(text: string): Promise<void> | undefined {
    const stated = parseSafePoints(text);
    if (stated === undefined) return this.refresh().then(() => {}, ignoreFault);
    probe('a store learned the GC threshold from another store', hasAdvanced(this.threshold.safePoints, stated));
    this.threshold.raise(stated);
    return hasAdvanced(this.#saved, stated) ? this.#save(stated) : undefined;
  }

  async #save(safePoints: GcSafePoints): Promise<void> {
    if (this.#state === undefined || !hasAdvanced(this.#saved, safePoints)) return;
    const saving = laterSafePoints(this.#saving, safePoints);
    this.#saving = saving;
    if (!(await this.#state.update({ gcThreshold: formatSafePoints(saving) })))
      throw new TesseraError('KV:Store:GcThreshold', `failed to save the GC threshold in ${this.#state.path}`);
    this.#saved = saving;
  }
}
