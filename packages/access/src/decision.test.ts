import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY_BYTES, utf8 } from '@tessera/base';
import { covers, decide, type Grant, type KeyOrRange, type Need, type Role } from './decision.ts';

const grant = (role: Role, prefix = ''): Grant => ({ role, prefix: utf8(prefix) });
const who = (...grants: readonly Grant[]) => ({ name: 'ann', grants, isCluster: false });
const cluster = { name: 'cluster', grants: [], isCluster: true };

test('decision: higher roles include lower ones, and servers may call everything', () => {
  const needs: readonly Need[] = ['open', 'user', 'read', 'write', 'admin', 'cluster'];
  const allowed = (asker: typeof cluster | ReturnType<typeof who>): string =>
    needs.filter((need) => decide(asker, 'X', { need }).kind === 'yes').join(' ');
  assert.equal(allowed(who()), 'open user');
  assert.equal(allowed(who(grant('read'))), 'open user read');
  assert.equal(allowed(who(grant('write'))), 'open user read write');
  assert.equal(allowed(who(grant('admin'))), 'open user read write admin');
  assert.equal(allowed(cluster), needs.join(' '));
});

test('decision: a method without a rule is available only to servers', () => {
  assert.deepEqual(decide(who(grant('admin')), '/x.Y/New', undefined), {
    kind: 'no',
    why: 'permission denied: New is for members of the cluster only',
  });
  assert.equal(decide(cluster, '/x.Y/New', undefined).kind, 'yes');
});

test('decision: every user may read certain PD keys', () => {
  const rule = { need: 'admin', isKeyed: true, isOpen: (range: KeyOrRange) => covers(utf8('open/'), range) } as const;
  const ask = (start: string, end?: string): string =>
    decide(who(), 'Range', rule, [{ start: utf8(start), end: end === undefined ? undefined : utf8(end) }]).kind;
  assert.equal(decide(who(), 'Range', rule).kind, 'depends on keys');
  assert.deepEqual(
    [ask('open/1'), ask('open/1', 'open/2'), ask('open/1', '\0'), ask('shut')],
    ['yes', 'yes', 'no', 'no'],
  );
  assert.equal(decide(who(grant('admin')), 'Range', rule).kind, 'yes');
});

test('decision: a prefix grant covers exactly the keys and ranges within the prefix', () => {
  const ann = who(grant('read', 'a/'), grant('write', 'b/'), grant('read', '\u00ff'));
  const ask = (need: 'read' | 'write', start: string, end?: string): string => {
    const range: KeyOrRange = { start: utf8(start), end: end === undefined ? undefined : utf8(end) };
    return decide(ann, 'X', { need, isKeyed: true }, [range]).kind;
  };
  assert.equal(decide(ann, 'X', { need: 'read', isKeyed: true }).kind, 'depends on keys');
  assert.equal(decide(ann, 'X', { need: 'read' }).kind, 'no', 'it is for all keys');
  assert.equal(ask('read', 'a/1'), 'yes');
  assert.equal(ask('read', 'b/1'), 'yes', 'who may write may read');
  assert.equal(ask('write', 'a/1'), 'no');
  assert.equal(ask('read', 'c'), 'no');
  assert.equal(ask('read', 'a/', 'a0'), 'yes', 'the end is the first key behind the prefix');
  assert.equal(ask('read', 'a/', 'a00'), 'no');
  assert.equal(ask('read', 'a/3', 'a/5'), 'yes');
  assert.equal(ask('read', 'a', 'a/5'), 'no');
  assert.equal(ask('read', 'a/', ''), 'no', 'an open end is beyond it');
  assert.equal(ask('read', 'a/', 'b/5'), 'no', 'one grant must hold for all of a range');
  const keys = [
    { start: utf8('a/1'), end: undefined },
    { start: utf8('c\n"'), end: EMPTY_BYTES },
  ];
  assert.deepEqual(decide(ann, 'RawScan', { need: 'read', isKeyed: true }, keys), {
    kind: 'no',
    why: 'permission denied: RawScan needs the role read for keys from "c\\x0a\\"" to the last key, which user ann does not have; in tessera ctl user, add --read PREFIX',
  });
});
