/**
 * An immutable set of all placement rules, indexed by key range. Overlapping rules apply in the order of their groups
 * and then of their indexes. A rule with `override` hides the earlier rules of its group, and a group with `override`
 * hides the earlier groups.
 */
import { type KeyRange, toHex } from '@tessera/base';
import { RuleError } from './fields.ts';
import { RangeList } from './range-list.ts';
import type { GroupBundle, Rule, RuleGroup } from './rule.ts';

export function ruleKey(groupId: string, id: string): string {
  return `${groupId}\0${id}`;
}

function compareText(a: string, b: string): number {
  return a === b ? 0 : a < b ? -1 : 1;
}

export class RuleSet {
  readonly #rules: ReadonlyMap<string, Rule>;
  readonly #groups: ReadonlyMap<string, RuleGroup>;
  readonly #ranges: RangeList<Rule>;
  readonly #applied: readonly (readonly Rule[])[];

  /** Throws {@link RuleError} if some range would have no rule that allows a leader. */
  constructor(rules: Iterable<Rule>, groups: Iterable<RuleGroup>) {
    const byId = new Map([...groups].map((group) => [group.id, group]));
    const sorted = [...rules].sort((a, b) => compareRules(a, b, byId));
    for (const { groupId } of sorted) {
      if (!byId.has(groupId)) byId.set(groupId, { id: groupId, index: 0, override: false });
    }
    // Drop groups that have neither rules nor non-default settings.
    const used = new Set(sorted.map(({ groupId }) => groupId));
    for (const { id, index, override } of [...byId.values()])
      if (!used.has(id) && index === 0 && !override) byId.delete(id);
    if (sorted.length === 0) throw refused('no rule left');
    this.#rules = new Map(sorted.map((rule) => [ruleKey(rule.groupId, rule.id), rule]));
    this.#groups = byId;
    this.#ranges = new RangeList(sorted.map((rule) => [rule, rule]));
    this.#applied = Array.from({ length: this.#ranges.size }, (_, i) => this.#applying(i));
  }

  #applying(index: number): readonly Rule[] {
    const { startKey, endKey } = this.#ranges.span(index);
    const range = (): string => `range {${toHex(startKey)}, ${toHex(endKey)}}`;
    const rules = this.#ranges.items(index);
    if (rules.length === 0) throw refused(`no rule for ${range()}`);
    const applied = withoutHidden(rules, this.#groups);
    const leaders = sum(applied.filter(({ role }) => role === 'leader'));
    if (leaders > 1) throw refused(`multiple leader replicas for ${range()}`);
    if (leaders + sum(applied.filter(({ role }) => role === 'voter')) < 1) {
      throw refused(`needs at least one leader or voter for ${range()}`);
    }
    return applied;
  }

  /** Returns all rules in the order in which they apply. */
  all(): readonly Rule[] {
    return [...this.#rules.values()];
  }

  /** Returns all rules in the order of `GetAllRules` in TiKV's PD, which ignores the indexes of groups. */
  listed(): readonly Rule[] {
    return this.all().toSorted((a, b) => compareText(a.groupId, b.groupId));
  }

  get(groupId: string, id: string): Rule | undefined {
    return this.#rules.get(ruleKey(groupId, id));
  }

  group(id: string): RuleGroup | undefined {
    return this.#groups.get(id);
  }

  groups(): readonly RuleGroup[] {
    return [...this.#groups.values()].sort((a, b) => a.index - b.index || compareText(a.id, b.id));
  }

  ofGroup(groupId: string): readonly Rule[] {
    return this.all().filter((rule) => rule.groupId === groupId);
  }

  bundles(): readonly GroupBundle[] {
    const rules = Map.groupBy(this.#rules.values(), ({ groupId }) => groupId);
    return this.groups().map((group) => ({ ...group, rules: rules.get(group.id) ?? NONE }));
  }

  /** Returns the rules that cover a key, including overridden ones. */
  ofKey(key: string): readonly Rule[] {
    return this.#ranges.items(this.#ranges.indexOf(key));
  }

  /**
   * HOT: called for every region that is checked. Returns no rules for a region that spans a boundary and must be split
   * first.
   */
  applied(region: KeyRange<string>): readonly Rule[] {
    const index = this.#ranges.holding(region);
    return index === undefined ? NONE : (this.#applied[index] ?? NONE);
  }

  borders(range: KeyRange<string>): readonly string[] {
    return this.#ranges.borders(range);
  }
}

const NONE: readonly Rule[] = [];

function refused(problem: string): RuleError {
  return new RuleError('PD:placement:ErrBuildRuleList', `build rule list failed, ${problem}`);
}

function sum(rules: readonly Rule[]): number {
  return rules.reduce((total, { count }) => total + count, 0);
}

function compareRules(a: Rule, b: Rule, groups: ReadonlyMap<string, RuleGroup>): number {
  return (
    (groups.get(a.groupId)?.index ?? 0) - (groups.get(b.groupId)?.index ?? 0) ||
    compareText(a.groupId, b.groupId) ||
    a.index - b.index ||
    compareText(a.id, b.id)
  );
}

function withoutHidden(rules: readonly Rule[], groups: ReadonlyMap<string, RuleGroup>): readonly Rule[] {
  let applied: Rule[] = [];
  let ofGroup: Rule[] = [];
  let groupId: string | undefined;
  for (const rule of rules) {
    if (rule.groupId !== groupId) {
      applied = groups.get(rule.groupId)?.override === true ? [] : [...applied, ...ofGroup];
      ofGroup = [];
      groupId = rule.groupId;
    }
    if (rule.override) ofGroup = [];
    ofGroup.push(rule);
  }
  return [...applied, ...ofGroup];
}
