import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type RuleGroup, readRule } from './rule.ts';
import { RuleSet } from './rule-set.ts';

type Json = Record<string, unknown>;

const rule = (group: string, id: string, more: Json = {}) =>
  readRule({ group_id: group, id, role: 'voter', count: 3, ...more }, { keyType: 'raw' });

const whole = { startKey: '', endKey: '' };

function applied(rules: readonly ReturnType<typeof rule>[], groups: readonly RuleGroup[] = [], range = whole): string {
  return new RuleSet(rules, groups)
    .applied(range)
    .map(({ groupId, id }) => `${groupId}/${id}`)
    .join(' ');
}

test('rules: apply by group index, group, index and id; one that overrides hides those before it', () => {
  assert.equal(applied([rule('b', '1'), rule('a', '2'), rule('a', '1')]), 'a/1 a/2 b/1');
  assert.equal(applied([rule('b', '1'), rule('a', '1', { index: 2 }), rule('a', '2')]), 'a/2 a/1 b/1');
  assert.equal(applied([rule('b', '1'), rule('a', '1'), rule('a', '2', { override: true })]), 'a/2 b/1');
  const last = { id: 'a', index: 9, override: true };
  assert.equal(applied([rule('b', '1'), rule('a', '1')], [last]), 'a/1');
  assert.equal(applied([rule('b', '1'), rule('a', '1')], [{ ...last, override: false }]), 'b/1 a/1');
});

test('rules: apply to their range; a region that spans a boundary has none and is split there', () => {
  const rules = [rule('a', '1'), rule('b', '1', { start_key: '62', end_key: '64' })];
  const set = new RuleSet(rules, []);
  assert.deepEqual(set.borders(whole), ['b', 'd']);
  assert.deepEqual(set.borders({ startKey: 'b', endKey: 'd' }), []);
  assert.equal(set.applied(whole).length, 0);
  assert.equal(set.applied({ startKey: 'b', endKey: 'c' }).length, 2);
  assert.equal(set.applied({ startKey: 'd', endKey: '' }).length, 1);
  assert.equal(set.ofKey('cc').length, 2);
});

test('rules: a rule set that leaves a range without a possible leader is rejected', () => {
  const cases: [() => unknown, string][] = [
    [() => new RuleSet([], []), 'no rule left'],
    [() => new RuleSet([rule('a', '1', { start_key: '62' })], []), 'no rule for range {, 62}'],
    [
      () => new RuleSet([rule('a', '1', { role: 'follower' })], []),
      'needs at least one leader or voter for range {, }',
    ],
    [
      () =>
        new RuleSet(
          ['1', '2'].map((id) => rule('a', id, { role: 'leader', count: 1 })),
          [],
        ),
      'multiple leader replicas for range {, }',
    ],
  ];
  for (const [make, problem] of cases) {
    assert.throws(make, { message: `[PD:placement:ErrBuildRuleList]build rule list failed, ${problem}` });
  }
});

test('rules: malformed rules are rejected with the messages of TiKV PD', () => {
  const cases: [Json, string, string?][] = [
    [{ count: 0 }, 'invalid count 0'],
    [{ role: 'king' }, 'invalid role king'],
    [{ role: 'leader', count: 2 }, 'define multiple leaders by count 2'],
    [{ id: '' }, 'ID should not be empty'],
    [{ group_id: '' }, 'group ID should not be empty'],
    [{ start_key: '62', end_key: '61' }, 'endKey should be greater than startKey'],
    [{ label_constraints: [{ key: 'a', op: 'near' }] }, 'invalid op near'],
    [
      { start_key: '62' },
      'start key should be encoded in table mode: encoded bytes end before their last group',
      'table',
    ],
  ];
  for (const [json, problem, keyType = 'raw'] of cases) {
    const given = { group_id: 'a', id: '1', role: 'voter', count: 3, ...json };
    assert.throws(() => readRule(given, { keyType }), {
      message: `[PD:placement:ErrRuleContent]invalid rule content, ${problem}`,
    });
  }
  assert.throws(() => rule('a', '1', { start_key: 'x' }), {
    message: '[PD:hex:ErrHexDecodingString]decode string x error',
  });
});
