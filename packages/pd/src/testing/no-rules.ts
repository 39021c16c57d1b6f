import type { PdConfig } from '../config/items.ts';
import { defaultRule } from '../placement/rule.ts';
import { RuleSet } from '../placement/rule-set.ts';
import type { SchedulePorts } from '../schedule/model.ts';

/** Scheduling ports for a cluster without placement rules or region labels. */
export function noRules(config: PdConfig): Pick<SchedulePorts, 'rules' | 'regionLabels'> {
  const rules = new RuleSet([defaultRule(config)], []);
  return { rules: () => rules, regionLabels: { valueOf: () => '', borders: () => [] } };
}
