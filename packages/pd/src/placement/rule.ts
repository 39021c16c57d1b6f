/**
 * A placement rule specifies, for the regions of a key range, the number and role of peers, their stores and their
 * isolation. The formats, names and errors are those of TiKV PD's `pkg/schedule/placement`, so that rules written for
 * it work unchanged.
 */
import { fromLatin1, type KeyRange, toHex } from '@tessera/base';
import { encodedBytesEnd } from '@tessera/codec';
import { isolationLevelProblem } from '../config/config.ts';
import type { PdConfig } from '../config/items.ts';
import { Fields, keyFromHex, RuleError } from './fields.ts';

export const DEFAULT_GROUP = 'pd';
export const DEFAULT_RULE = 'default';

const ROLES = ['leader', 'voter', 'follower', 'learner'] as const;
/** A `voter` may be the leader or a follower. A `follower` never becomes the leader. */
export type RuleRole = (typeof ROLES)[number];

const OPERATORS = ['in', 'notIn', 'exists', 'notExists'] as const;

export interface LabelConstraint {
  readonly key: string;
  readonly op: (typeof OPERATORS)[number];
  readonly values: readonly string[];
}

export interface Rule extends KeyRange<string> {
  readonly groupId: string;
  readonly id: string;
  /** Rules of a group apply in the order of their indexes. */
  readonly index: number;
  /** Whether this rule hides the earlier rules of its group within its range. */
  readonly override: boolean;
  readonly role: RuleRole;
  /** Stored for compatibility only. Tessera has no witnesses, so every peer stores data. */
  readonly isWitness: boolean;
  readonly count: number;
  readonly labelConstraints: readonly LabelConstraint[];
  readonly locationLabels: readonly string[];
  readonly isolationLevel: string;
  /** The number of times that the rule has been changed. */
  readonly version: number;
  /** Unix time in seconds, or 0 if it is unknown. */
  readonly createdSeconds: number;
  /** Whether this is the default rule and mirrors `max-replicas` and the location labels. This field is not stored. */
  readonly follows: boolean;
}

/** Builds the default rule from the replication settings. */
export function defaultRule(config: PdConfig): Rule {
  return {
    groupId: DEFAULT_GROUP,
    id: DEFAULT_RULE,
    index: 0,
    override: false,
    startKey: '',
    endKey: '',
    role: 'voter',
    isWitness: false,
    count: config['replication.max-replicas'],
    labelConstraints: [],
    locationLabels: config['replication.location-labels'],
    isolationLevel: config['replication.isolation-level'],
    version: 0,
    createdSeconds: 0,
    follows: true,
  };
}

export interface RuleGroup {
  readonly id: string;
  readonly index: number;
  /** Whether this group hides the earlier groups wherever its rules apply. */
  readonly override: boolean;
}

/** A group with all of its rules. */
export interface GroupBundle extends RuleGroup {
  readonly rules: readonly Rule[];
}

function content(problem: string): RuleError {
  return new RuleError('PD:placement:ErrRuleContent', `invalid rule content, ${problem}`);
}

function oneOf<T extends string>(value: string, known: readonly T[], what: string): T {
  const found = known.find((each) => each === value);
  if (found === undefined) throw content(`invalid ${what} ${value}`);
  return found;
}

function readConstraint(json: unknown): LabelConstraint {
  const fields = new Fields(json, 'label_constraints');
  fields.rejectMisspelt(['key', 'op', 'values']);
  return {
    key: fields.text('key'),
    op: oneOf(fields.text('op'), OPERATORS, 'op'),
    values: fields.texts('values'),
  };
}

export interface RuleContext {
  /** The value of `pd-server.key-type`, which determines the required key encoding. */
  readonly keyType: string;
  /** The group to which the rule must belong. Undefined allows any group. */
  readonly groupId?: string | undefined;
  /**
   * Called instead of rejecting an invalid `isolation_level`, which is then dropped. A release before
   * `SINCE.isolationLevelCheck` saved such rules.
   */
  readonly onInvalidIsolation?: (problem: string) => void;
}

/** The known fields of a rule. The last two are used only by batch operations. */
const RULE_FIELDS = [
  'group_id',
  'id',
  'index',
  'override',
  'start_key',
  'end_key',
  'role',
  'is_witness',
  'count',
  'label_constraints',
  'location_labels',
  'isolation_level',
  'version',
  'create_timestamp',
  'action',
  'delete_by_id_prefix',
];

/** Parses a rule. Throws {@link RuleError} with TiKV PD's messages. */
export function readRule(json: unknown, { keyType, groupId, onInvalidIsolation }: RuleContext): Rule {
  const fields = new Fields(json, 'a rule');
  fields.rejectMisspelt(RULE_FIELDS);
  const startKey = keyFromHex(fields.text('start_key'));
  const endKey = keyFromHex(fields.text('end_key'));
  if (endKey !== '' && endKey <= startKey) throw content('endKey should be greater than startKey');
  if (keyType !== 'raw') {
    checkEncoded(startKey, 'start', keyType);
    checkEncoded(endKey, 'end', keyType);
  }
  const group = fields.text('group_id') || (groupId ?? '');
  if (groupId !== undefined && group !== groupId) {
    throw content(`rule group ${group} does not match group ID ${groupId}`);
  }
  if (group === '') throw content('group ID should not be empty');
  const id = fields.text('id');
  if (id === '') throw content('ID should not be empty');
  const role = oneOf(fields.text('role'), ROLES, 'role');
  const count = fields.integer('count');
  if (count <= 0) throw content(`invalid count ${count}`);
  if (role === 'leader' && count > 1) throw content(`define multiple leaders by count ${count}`);
  const locationLabels = fields.texts('location_labels');
  const problem = isolationLevelProblem(fields.text('isolation_level'), locationLabels);
  if (problem !== undefined && onInvalidIsolation === undefined) throw content(`isolation_level ${problem}`);
  if (problem !== undefined) onInvalidIsolation?.(`isolation_level of rule ${id} of group ${group} ${problem}`);
  return {
    groupId: group,
    id,
    index: fields.integer('index'),
    override: fields.flag('override'),
    startKey,
    endKey,
    role,
    isWitness: fields.flag('is_witness'),
    count,
    labelConstraints: fields.list('label_constraints').map(readConstraint),
    locationLabels,
    isolationLevel: problem === undefined ? fields.text('isolation_level') : '',
    version: fields.integer('version'),
    createdSeconds: fields.integer('create_timestamp'),
    follows: false,
  };
}

/**
 * Region boundaries hold transactional keys in memcomparable encoding, so an unencoded key would split at the wrong
 * position.
 */
function checkEncoded(key: string, which: string, keyType: string): void {
  if (key === '') return;
  try {
    encodedBytesEnd(fromLatin1(key));
  } catch (error) {
    throw content(`${which} key should be encoded in ${keyType} mode: ${(error as Error).message}`);
  }
}

export function readGroup(json: unknown): RuleGroup {
  const fields = new Fields(json, 'a rule group');
  fields.rejectMisspelt(['id', 'index', 'override']);
  return { id: fields.text('id'), index: fields.integer('index'), override: fields.flag('override') };
}

export function readBundle(json: unknown, context: RuleContext): GroupBundle {
  const fields = new Fields(json, 'a rule bundle');
  fields.rejectMisspelt(['group_id', 'group_index', 'group_override', 'rules']);
  const id = fields.text('group_id') || (context.groupId ?? '');
  return {
    id,
    index: fields.integer('group_index'),
    override: fields.flag('group_override'),
    rules: fields.list('rules').map((rule) => readRule(rule, { ...context, groupId: id })),
  };
}

export function ruleJson(rule: Rule): Record<string, unknown> {
  const { index, override, labelConstraints, locationLabels, isolationLevel, version, createdSeconds } = rule;
  return {
    group_id: rule.groupId,
    id: rule.id,
    ...(index === 0 ? {} : { index }),
    ...(override ? { override } : {}),
    start_key: toHex(rule.startKey).toLowerCase(),
    end_key: toHex(rule.endKey).toLowerCase(),
    role: rule.role,
    is_witness: rule.isWitness,
    count: rule.count,
    ...(labelConstraints.length === 0 ? {} : { label_constraints: labelConstraints.map(constraintJson) }),
    ...(locationLabels.length === 0 ? {} : { location_labels: locationLabels }),
    ...(isolationLevel === '' ? {} : { isolation_level: isolationLevel }),
    ...(version === 0 ? {} : { version }),
    ...(createdSeconds === 0 ? {} : { create_timestamp: createdSeconds }),
  };
}

function constraintJson({ key, op, values }: LabelConstraint): Record<string, unknown> {
  return { ...(key === '' ? {} : { key }), op, ...(values.length === 0 ? {} : { values }) };
}

export function groupJson({ id, index, override }: RuleGroup): Record<string, unknown> {
  return { id, ...(index === 0 ? {} : { index }), ...(override ? { override } : {}) };
}

export function bundleJson({ id, index, override, rules }: GroupBundle): Record<string, unknown> {
  return { group_id: id, group_index: index, group_override: override, rules: rules.map(ruleJson) };
}

/** A store, as rules see it. */
export interface Labelled {
  readonly labels: readonly { readonly key: string; readonly value: string }[];
}

/** Returns the value of a store's label, or '' if it has none. Label keys are case-insensitive. */
export function labelOf(store: Labelled, key: string): string {
  // HOT: keys are almost always spelled alike.
  for (const label of store.labels) if (label.key === key) return label.value;
  const wanted = key.toLowerCase();
  return store.labels.find((label) => label.key.toLowerCase() === wanted)?.value ?? '';
}

/** Returns the value of a location label. Unlike the constraints of rules, locations are case-insensitive. */
export function locationOf(store: Labelled, key: string): string {
  return labelOf(store, key).toLowerCase();
}

function meets(store: Labelled, { key, op, values }: LabelConstraint): boolean {
  const value = labelOf(store, key);
  switch (op) {
    case 'in':
      return value !== '' && values.includes(value);
    case 'notIn':
      return value === '' || !values.includes(value);
    case 'exists':
      return value !== '';
    default:
      return value === '';
  }
}

/** A store with such a label takes only peers of rules that name the label. */
export function isExclusive(key: string): boolean {
  return key.startsWith('$') || key === 'engine' || key === 'exclusive';
}

/** Describes the constraint that the store violates, or returns undefined if the store may hold the rule's peers. */
export function mismatch(store: Labelled, constraints: readonly LabelConstraint[]): string | undefined {
  const reserved = store.labels.find(({ key }) => isExclusive(key) && !constraints.some((each) => each.key === key));
  if (reserved !== undefined) return `is reserved by its label ${reserved.key}=${reserved.value}`;
  const broken = constraints.find((constraint) => !meets(store, constraint));
  if (broken === undefined) return undefined;
  const { key, op, values } = broken;
  return `has ${key}=${labelOf(store, key) || '(none)'}, but the rule requires ${op}${values.length === 0 ? '' : ` ${values.join(', ')}`}`;
}
