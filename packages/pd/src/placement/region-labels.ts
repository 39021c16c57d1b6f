/**
 * Labels on key ranges, like TiKV PD's region labeler. `schedule=deny` excludes regions from scheduling, and
 * `merge_option=deny` prevents merges. A label may have a TTL. Keyspace ranges are also displayed as labels, but they
 * are derived from the keyspace IDs and not stored.
 */

import { fromUtf8, type KeyRange, type Logger, parseDurationMs, toHex } from '@tessera/base';
import type { Clock } from '@tessera/env';
import type { Keys } from '../state/keys.ts';
import type { PdStorage, Write } from '../state/pd-storage.ts';
import { Fields, keyFromHex, RuleError } from './fields.ts';
import { RangeList } from './range-list.ts';
import { parseUnixDate, unixDate } from './unix-date.ts';

export interface RegionLabels {
  /** Returns the label's value from the matching rule with the highest index, or '' if no rule sets it. */
  valueOf(region: KeyRange<string>, key: string): string;
  /** Returns the boundaries of labelled ranges that are inside a range. */
  borders(range: KeyRange<string>): readonly string[];
}

interface RegionLabel {
  readonly key: string;
  readonly value: string;
  /** The TTL as the user specified it. Empty if the label never expires. */
  readonly ttl: string;
  readonly startAt: string;
  readonly untilWallMs: number;
}

/** A change that is written and applied atomically. */
export interface LabelChange {
  readonly sets?: readonly LabelRule[];
  readonly deletes?: readonly string[];
  /** Additional writes for callers that store their own state together with labels. */
  readonly also?: readonly Write[];
  readonly written?: () => void;
}

export interface LabelRule {
  readonly id: string;
  readonly index: number;
  readonly labels: readonly RegionLabel[];
  readonly ranges: readonly KeyRange<string>[];
}

function content(problem: string): RuleError {
  return new RuleError('PD:region:ErrRegionRuleContent', `invalid region rule content, ${problem}`);
}

function readLabel(json: unknown, nowWallMs: number): RegionLabel {
  const fields = new Fields(json, 'a region label');
  const [key, value, ttl] = [fields.text('key'), fields.text('value'), fields.text('ttl')];
  if (key === '') throw content('empty region label key');
  if (value === '') throw content('empty region label value');
  if (ttl === '') return { key, value, ttl, startAt: '', untilWallMs: Number.POSITIVE_INFINITY };
  const durationMs = parseDurationMs(ttl);
  const given = fields.text('start_at');
  const startMs = given === '' ? nowWallMs : parseUnixDate(given, nowWallMs)[0];
  if (durationMs === undefined || startMs === undefined) {
    throw content(`region label with invalid ttl info ${durationMs === undefined ? ttl : given}`);
  }
  return { key, value, ttl, startAt: given || unixDate(startMs), untilWallMs: startMs + durationMs };
}

function readRange(json: unknown): KeyRange<string> {
  const fields = new Fields(json, 'a key range');
  const startKey = keyFromHex(fields.text('start_key'));
  const endKey = keyFromHex(fields.text('end_key'));
  if (endKey !== '' && endKey <= startKey) throw content('endKey should be greater than startKey');
  return { startKey, endKey };
}

/** Parses a label rule. Throws {@link RuleError} with TiKV PD's messages. */
export function readLabelRule(json: unknown, nowWallMs: number): LabelRule {
  const fields = new Fields(json, 'a region label rule');
  const id = fields.text('id');
  if (id === '') throw content('empty rule id');
  const given = fields.list('labels');
  if (given.length === 0) throw content('no region labels');
  const labels = given.map((label) => readLabel(label, nowWallMs)).filter(({ untilWallMs }) => untilWallMs > nowWallMs);
  if (labels.length === 0) throw content('region label with expired ttl');
  const type = fields.text('rule_type');
  if (type !== 'key-range') throw content(`invalid rule type: ${type}`);
  const ranges = fields.list('data').map(readRange);
  if (ranges.length === 0) throw content('no key ranges');
  return { id, index: fields.integer('index'), labels, ranges };
}

export function labelRuleJson({ id, index, labels, ranges }: LabelRule): Record<string, unknown> {
  return {
    id,
    index,
    labels: labels.map(({ key, value, ttl, startAt }) => ({
      key,
      value,
      ...(ttl === '' ? {} : { ttl, start_at: startAt }),
    })),
    rule_type: 'key-range',
    data: ranges.map(({ startKey, endKey }) => ({
      start_key: toHex(startKey).toLowerCase(),
      end_key: toHex(endKey).toLowerCase(),
    })),
  };
}

export class RegionLabelStore implements RegionLabels {
  readonly #storage: PdStorage;
  readonly #prefix: string;
  readonly #clock: Clock;
  readonly #rules = new Map<string, LabelRule>();
  #ranges = new RangeList<LabelRule>([]);
  /** The time at which the next label expires. */
  #untilWallMs = Number.POSITIVE_INFINITY;
  /** Called after every change. */
  onChanged: () => void = () => undefined;

  constructor(storage: PdStorage, keys: Keys, clock: Clock, log: Logger) {
    this.#storage = storage;
    this.#prefix = keys.regionLabelPrefix;
    this.#clock = clock;
    for (const { key, value } of storage.list(this.#prefix)) {
      try {
        const rule = readLabelRule(JSON.parse(fromUtf8(value)), clock.wallMs());
        this.#rules.set(rule.id, rule);
      } catch (error) {
        log.warn?.('ignoring an invalid saved region label rule', { key, error: String(error) });
      }
    }
    this.#build();
  }

  #build(): void {
    const rules = [...this.#rules.values()].sort((a, b) => a.index - b.index || (a.id < b.id ? -1 : 1));
    this.#ranges = new RangeList(rules.flatMap((rule) => rule.ranges.map((range) => [range, rule] as const)));
    const ends = rules.flatMap(({ labels }) => labels.map(({ untilWallMs }) => untilWallMs));
    this.#untilWallMs = Math.min(...ends, Number.POSITIVE_INFINITY);
  }

  /** Drops expired labels from memory. The stored records include the expiry, so they need no update. */
  #expire(): void {
    const nowMs = this.#clock.wallMs();
    if (nowMs < this.#untilWallMs) return;
    for (const [id, rule] of this.#rules) {
      const labels = rule.labels.filter(({ untilWallMs }) => untilWallMs > nowMs);
      if (labels.length === 0) this.#rules.delete(id);
      else this.#rules.set(id, { ...rule, labels });
    }
    this.#build();
  }

  all(): readonly LabelRule[] {
    this.#expire();
    return [...this.#rules.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  get(id: string): LabelRule | undefined {
    this.#expire();
    return this.#rules.get(id);
  }

  /** Sets and deletes rules atomically. */
  async patch(sets: readonly LabelRule[], deletes: readonly string[]): Promise<void> {
    await this.change(() => ({ sets, deletes }));
  }

  /** Applies the change that `decide` returns. No other change can happen between the decision and the write. */
  async change(decide: () => LabelChange): Promise<void> {
    await this.#storage.change(async () => {
      const { sets = [], deletes = [], also = [], written } = decide();
      const kept = new Set(sets.map(({ id }) => id));
      const gone = deletes.filter((id) => !kept.has(id));
      await this.#storage.write([
        ...gone.map((id) => ({ key: this.#keyOf(id), value: undefined })),
        ...[...new Map(sets.map((rule) => [rule.id, rule])).values()].map((rule) => ({
          key: this.#keyOf(rule.id),
          value: JSON.stringify(labelRuleJson(rule)),
        })),
        ...also,
      ]);
      written?.();
      for (const id of gone) this.#rules.delete(id);
      for (const rule of sets) this.#rules.set(rule.id, rule);
      this.#build();
      this.onChanged();
    });
  }

  #keyOf(id: string): string {
    return this.#prefix + Buffer.from(id).toString('latin1');
  }

  /** Returns a region's labels. For each key, the rule with the highest index wins. */
  labelsOf(region: KeyRange<string>): ReadonlyMap<string, string> {
    this.#expire();
    const index = this.#ranges.holding(region);
    const rules = index === undefined ? [] : this.#ranges.items(index);
    return new Map(rules.flatMap(({ labels }) => labels.map(({ key, value }) => [key, value] as const)));
  }

  /** HOT: called for every region that a scheduler considers. Most clusters have no labels. */
  valueOf(region: KeyRange<string>, key: string): string {
    return this.#rules.size === 0 ? '' : (this.labelsOf(region).get(key) ?? '');
  }

  borders(range: KeyRange<string>): readonly string[] {
    this.#expire();
    return this.#ranges.borders(range);
  }
}
