/**
 * Persists the placement rules under TiKV PD's keys and changes them atomically. Until a rule is set, there is only an
 * implicit default rule, derived from `max-replicas` and the location labels. The first change persists that rule too.
 * From then on, a change to those settings also updates the rule, as long as the two still agree.
 */
import { fromUtf8, type Logger } from '@tessera/base';
import type { Clock, Tasks } from '@tessera/env';
import { ConfigError } from '../config/config.ts';
import type { PdConfig } from '../config/items.ts';
import type { Settings } from '../config/settings.ts';
import type { Keys } from '../state/keys.ts';
import type { PdStorage, Write } from '../state/pd-storage.ts';
import {
  DEFAULT_GROUP,
  DEFAULT_RULE,
  defaultRule,
  groupJson,
  type Rule,
  type RuleGroup,
  readGroup,
  readRule,
  ruleJson,
} from './rule.ts';
import { RuleSet, ruleKey } from './rule-set.ts';

/** A mutable copy of the rules and groups, used during a change. */
export class RuleDraft {
  readonly rules: Map<string, Rule>;
  readonly groups: Map<string, RuleGroup>;

  constructor(set: RuleSet) {
    this.rules = new Map(set.all().map((rule) => [ruleKey(rule.groupId, rule.id), rule]));
    this.groups = new Map(set.groups().map((group) => [group.id, group]));
  }

  set(rule: Rule): void {
    this.rules.set(ruleKey(rule.groupId, rule.id), rule);
  }

  delete(matches: (rule: Rule) => boolean): void {
    for (const [key, rule] of this.rules) if (matches(rule)) this.rules.delete(key);
  }

  setGroup({ id, index, override }: RuleGroup): void {
    this.groups.set(id, { id, index, override });
  }
}

export interface RuleStoreParts {
  readonly storage: PdStorage;
  readonly keys: Keys;
  readonly settings: Settings;
  readonly clock: Clock;
  readonly tasks: Tasks;
  readonly log: Logger;
}

export class RuleStore {
  readonly #parts: RuleStoreParts;
  #current: RuleSet;
  /** The config from which `#current` was built. */
  #config: PdConfig;
  /** Called after every change. */
  onChanged: () => void = () => undefined;

  constructor(parts: RuleStoreParts) {
    this.#parts = parts;
    this.#config = parts.settings.lasting;
    this.#current = this.#load();
    parts.settings.onChange = (before, after) => this.#follow(before, after);
  }

  get current(): RuleSet {
    const { lasting } = this.#parts.settings;
    if (lasting !== this.#config) {
      this.#config = lasting;
      this.#current = this.#load();
    }
    return this.#current;
  }

  /**
   * Applies `edit` atomically. Rejects with RuleError, and changes nothing, if some range would have no rule that
   * allows a leader.
   */
  async change(edit: (draft: RuleDraft) => void): Promise<void> {
    const { storage, clock } = this.#parts;
    await storage.change(async () => {
      const before = this.current;
      const draft = new RuleDraft(before);
      edit(draft);
      const nowSeconds = Math.floor(clock.wallMs() / 1000);
      const rules = [...draft.rules.values()].map((rule) => this.#versioned(rule, before, nowSeconds));
      const after = new RuleSet(rules, draft.groups.values());
      const writes = [...(await this.#ruleWrites(after)), ...(await this.#groupWrites(after))];
      if (writes.length === 0) return;
      await storage.write(writes);
      this.#current = after;
      this.onChanged();
    });
  }

  #versioned(rule: Rule, before: RuleSet, nowSeconds: number): Rule {
    const known = before.get(rule.groupId, rule.id);
    const follows = follow(rule, this.#config);
    if (known === undefined) return { ...rule, follows, version: 0, createdSeconds: nowSeconds };
    if (known === rule) return known;
    const { version, createdSeconds } = known;
    const next = { ...rule, follows, version, createdSeconds };
    return serializeRule(next) === serializeRule({ ...known, follows }) ? known : { ...next, version: version + 1 };
  }

  /** Returns the writes for the rules that differ from the stored ones. */
  async #ruleWrites(after: RuleSet): Promise<Write[]> {
    const prefix = this.#parts.keys.placementRulePrefix;
    return await this.#differences(
      prefix,
      await this.#parts.tasks.long.map(after.all(), (rule) => [prefix + fileOf(rule), serializeRule(rule)] as const),
    );
  }

  #groupWrites(after: RuleSet): Promise<Write[]> {
    const prefix = this.#parts.keys.placementGroupPrefix;
    const kept = after.groups().filter(({ index, override }) => index !== 0 || override);
    return this.#differences(
      prefix,
      kept.map((group) => [prefix + Buffer.from(group.id).toString('latin1'), JSON.stringify(groupJson(group))]),
    );
  }

  async #differences(prefix: string, wanted: readonly (readonly [key: string, value: string])[]): Promise<Write[]> {
    const { storage, tasks } = this.#parts;
    const there = new Map(
      await tasks.long.map(storage.list(prefix), ({ key, value }) => [key, fromUtf8(value)] as const),
    );
    const writes: Write[] = wanted
      .filter(([key, value]) => there.get(key) !== value)
      .map(([key, value]) => ({ key, value }));
    for (const [key] of wanted) there.delete(key);
    return [...writes, ...[...there.keys()].map((key) => ({ key, value: undefined }))];
  }

  #load(): RuleSet {
    const { storage, keys, log } = this.#parts;
    const read = <T>(prefix: string, parse: (json: unknown) => T): T[] =>
      storage.list(prefix).flatMap(({ key, value }) => {
        try {
          return [parse(JSON.parse(fromUtf8(value)))];
        } catch (error) {
          log.warn?.('ignoring an invalid saved placement rule', { key, error: String(error) });
          return [];
        }
      });
    // Skip the key format check: it ran when the rule was set, and the configured key type may have changed since.
    const onInvalidIsolation = (problem: string): void =>
      log.warn?.('the isolation level of a saved placement rule is invalid and is ignored', { problem });
    const rules = read(keys.placementRulePrefix, (json) => readRule(json, { keyType: 'raw', onInvalidIsolation }));
    const fallback = defaultRule(this.#config);
    if (rules.length === 0) return new RuleSet([fallback], []);
    const groups = read(keys.placementGroupPrefix, readGroup);
    try {
      return new RuleSet(
        rules.map((rule) => ({ ...rule, follows: follow(rule, this.#config) })),
        groups,
      );
    } catch (error) {
      log.error?.('the saved placement rules are inconsistent; using only max-replicas', { error: String(error) });
      return new RuleSet([fallback], []);
    }
  }

  /** Keeps the default rule in sync with the replication settings, and rejects the changes that TiKV PD rejects. */
  #follow(before: PdConfig, after: PdConfig): readonly Write[] {
    const next = defaultRule(after);
    const { keys, storage } = this.#parts;
    const isKept = storage.list(keys.placementRulePrefix).length > 0;
    if (
      !isKept ||
      !after['replication.enable-placement-rules'] ||
      serializeRule(next) === serializeRule(defaultRule(before))
    )
      return [];
    const rule = this.current.get(DEFAULT_GROUP, DEFAULT_RULE);
    if (rule === undefined || rule.startKey !== '' || rule.endKey !== '') {
      throw new ConfigError(
        'cannot update MaxReplicas, LocationLabels or IsolationLevel when placement rules feature is enabled and not only default rule exists, please update rule instead',
      );
    }
    if (!agrees(rule, before)) {
      throw new ConfigError(
        'cannot to update replication config, the default rules do not consistent with replication config, please update rule instead',
      );
    }
    const { count, locationLabels, isolationLevel } = next;
    const changed = { ...rule, count, locationLabels, isolationLevel, version: rule.version + 1 };
    return [{ key: keys.placementRulePrefix + fileOf(rule), value: serializeRule(changed) }];
  }
}

function serializeRule(rule: Rule): string {
  return JSON.stringify(ruleJson(rule));
}

/** Returns the last component of the rule's storage key. */
function fileOf({ groupId, id }: Rule): string {
  return `${Buffer.from(groupId).toString('hex')}-${Buffer.from(id).toString('hex')}`;
}

function agrees(rule: Rule, config: PdConfig): boolean {
  const { count, locationLabels, isolationLevel } = defaultRule(config);
  return (
    rule.count === count &&
    rule.isolationLevel === isolationLevel &&
    rule.locationLabels.join() === locationLabels.join()
  );
}

function follow(rule: Rule, config: PdConfig): boolean {
  const isDefault = rule.groupId === DEFAULT_GROUP && rule.id === DEFAULT_RULE && rule.role === 'voter';
  const isWhole = rule.startKey === '' && rule.endKey === '' && rule.labelConstraints.length === 0;
  return isDefault && isWhole && agrees(rule, config);
}
