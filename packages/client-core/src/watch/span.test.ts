import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, latin1, utf8 } from '@tessera/base';
import { encodeBytes } from '@tessera/codec';
import * as cdcpb from '@tessera/proto/cdcpb';
import { TXN_V1_KEYS, V1_KEYS } from '../common/key-space.ts';
import { ValueSlab } from '../common/value-slab.ts';
import type { Found } from './change.ts';
import { Span, type SpanHost } from './span.ts';

const { PREWRITE, COMMIT, ROLLBACK, COMMITTED, INITIALIZED } = cdcpb.Event_LogType;
const { PUT, DELETE } = cdcpb.Event_Row_OpType;

class Host implements SpanHost {
  readonly skipsUnprovenGaps = false;
  keys = TXN_V1_KEYS;
  readonly slab = new ValueSlab();
  readonly atOnce: boolean;
  previous = false;
  waitingBytes = 0;
  readonly left: string[] = [];

  constructor(atOnce = false) {
    this.atOnce = atOnce;
  }

  found(changes: readonly Found[]): void {
    this.left.push(...changes.map(words));
  }

  initialized(): void {}
}

function words({ change, commitTs }: Found): string {
  if (change.kind === 'deleteRange') return `${fromUtf8(change.start)}..${fromUtf8(change.end)}=`;
  if (change.kind === 'gap') return change.kind;
  return `${fromUtf8(change.key)}=${change.kind === 'put' ? fromUtf8(change.value) : ''}@${commitTs}`;
}

function row(type: number, key: string, startTs: bigint, commitTs = 0n, value?: string): cdcpb.Event_Row {
  const opType = value === undefined ? DELETE : PUT;
  const fields = { type, opType, key: utf8(key), startTs, commitTs, value: utf8(value ?? '') };
  return Object.assign(new cdcpb.Event_Row(), fields);
}

const INITIALIZED_ROW = Object.assign(new cdcpb.Event_Row(), { type: INITIALIZED });
const border = (key: string): string => latin1(encodeBytes(utf8(key)));
const taken = (span: Span, ts: bigint): string[] => span.takeUpTo(ts).map(words).sort();

test('span: during the initial scan a commit may precede its prewrite, or duplicate a scanned row', () => {
  const host = new Host();
  const span = new Span(host, '', '', 10n);
  span.rows([row(COMMIT, 'a', 5n, 12n, ''), row(COMMIT, 'b', 6n, 13n, ''), row(COMMITTED, 'b', 6n, 13n, 'two')]);
  assert.deepEqual(taken(span, 99n), ['b=two@13']);
  span.rows([row(PREWRITE, 'a', 5n, 0n, 'one'), row(PREWRITE, 'c', 7n, 0n, 'never'), INITIALIZED_ROW]);
  assert.deepEqual(taken(span, 99n), ['a=one@12']);
  span.rows([row(ROLLBACK, 'c', 7n), row(COMMITTED, 'd', 8n, 9n, 'old')]);
  assert.deepEqual([taken(span, 99n), host.waitingBytes], [[], 0]);
});

test('span: resolved changes survive a lost subscription, and joining or splitting spans repeats none', () => {
  const host = new Host();
  const left = new Span(host, '', border('m'), 10n);
  const right = new Span(host, border('m'), '', 10n);
  left.rows([INITIALIZED_ROW, row(COMMITTED, 'a', 1n, 20n, '1'), row(COMMITTED, 'b', 1n, 40n, '2')]);
  right.rows([INITIALIZED_ROW, row(COMMITTED, 'x', 1n, 20n, '3'), row(COMMITTED, 'y', 1n, 26n, '4')]);
  assert.ok(left.settled(30n) && right.settled(25n));
  left.reset();
  right.reset();
  left.absorb(right);
  assert.deepEqual([left.resolvedTs, left.end], [25n, '']);
  const rest = left.cut(border('m'));
  assert.deepEqual([taken(left, 99n), taken(rest, 99n)], [['a=1@20'], ['x=3@20']]);
  assert.equal(host.waitingBytes, 0);
});

test('span: in key order a change is delivered immediately, and not again after resubscribing', () => {
  const host = new Host(true);
  const span = new Span(host, '', '', 10n);
  span.rows([row(COMMITTED, 'a', 2n, 14n, 'new'), row(COMMITTED, 'a', 1n, 12n, 'old')]);
  assert.deepEqual(host.left, []);
  span.rows([INITIALIZED_ROW]);
  assert.deepEqual(host.left.splice(0), ['a=old@12', 'a=new@14']);
  span.reset();
  span.rows([row(COMMITTED, 'a', 2n, 14n, 'new'), row(COMMITTED, 'a', 3n, 15n), INITIALIZED_ROW]);
  assert.deepEqual(host.left, ['a=@15']);
});

test('span: in key order nothing is repeated when regions with different resolved timestamps merge', () => {
  for (const [aheadTo, behindTo] of [
    [30n, 15n],
    [15n, 30n],
  ] as const) {
    const host = new Host(true);
    const left = new Span(host, '', border('m'), 10n);
    const right = new Span(host, border('m'), '', 10n);
    const [a, x] = [row(COMMITTED, 'a', 1n, 20n, '1'), row(COMMITTED, 'x', 1n, 21n, '2')];
    left.rows([INITIALIZED_ROW, a]);
    right.rows([INITIALIZED_ROW, x]);
    assert.ok(left.settled(aheadTo) && right.settled(behindTo));
    left.reset();
    right.reset();
    left.absorb(right);
    assert.deepEqual(host.left.splice(0), ['a=1@20', 'x=2@21']);
    left.rows([a, x, row(COMMITTED, 'a', 5n, 40n, '3'), INITIALIZED_ROW]);
    assert.deepEqual(host.left, ['a=3@40']);
  }
});

test('span: an SST ingestion without an end key is a gap up to the end of the span', () => {
  for (const end of ['', 'm']) {
    const host = new Host(true);
    const gaps: string[] = [];
    host.found = (changes) => {
      for (const { change } of changes)
        if (change.kind === 'gap') gaps.push(`${fromUtf8(change.start)}..${fromUtf8(change.end)}`);
    };
    const span = new Span(host, border('b'), end === '' ? '' : border(end), 10n);
    span.rows([INITIALIZED_ROW, row(cdcpb.Event_LogType.UNKNOWN, '', 0n)]);
    span.settled(20n);
    assert.deepEqual(gaps, [`b..${end}`]);
  }
});

test('span: previous values that TiKV sends unrequested are dropped', () => {
  for (const previous of [false, true]) {
    const span = new Span(Object.assign(new Host(), { previous }), '', '', 10n);
    const withOld = (one: cdcpb.Event_Row): cdcpb.Event_Row => Object.assign(one, { oldValue: utf8('old') });
    const changes = [row(COMMITTED, 'a', 11n, 12n), row(PREWRITE, 'b', 13n, 0n, 'new'), row(COMMIT, 'b', 13n, 14n, '')];
    span.rows([INITIALIZED_ROW, ...changes.map(withOld)]);
    assert.deepEqual(
      span.takeUpTo(99n).map(({ change }) => 'previous' in change),
      [previous, previous],
    );
  }
});

test('span: the gap of a range deletion waits for its own timestamp, and keeps it', () => {
  const span = new Span(new Host(), '', '', 10n);
  span.rows([INITIALIZED_ROW, row(cdcpb.Event_LogType.UNKNOWN, 'a', 0n, 30n, 'b')]);
  span.settled(20n);
  assert.deepEqual(taken(span, 99n), []);
  span.settled(50n);
  assert.deepEqual([taken(span, 29n), taken(span, 30n)], [[], ['gap']]);
});

test('span: a raw range deletion is limited to the span, so it cannot undo a later write that a neighbour reported', () => {
  const host = Object.assign(new Host(true), { keys: V1_KEYS });
  const [left, right] = [new Span(host, 'b', 'm', 0n), new Span(host, 'm', '', 0n)];
  const deletion = (start: string, end: string) => Object.assign(row(COMMITTED, start, 0n, 0n, end), { opType: 0 });
  right.rows([INITIALIZED_ROW, deletion('a', ''), row(COMMITTED, 'p', 0n, 0n, 'new')]);
  left.rows([INITIALIZED_ROW, deletion('a', ''), deletion('c', 'd'), deletion('c', 'x')]);
  assert.deepEqual(host.left, ['m..=', 'p=new@0', 'b..m=', 'c..d=', 'c..m=']);
});
