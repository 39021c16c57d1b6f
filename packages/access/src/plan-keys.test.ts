import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as coprocessor from '@tessera/proto/coprocessor';
import { Tikv } from '@tessera/proto/tikvpb';
import * as tipb from '@tessera/proto/tipb';
import { decide } from './decision.ts';
import { storeRules } from './grpc-rules.ts';

const key = (keyspace: string, table: number, rest = ''): Uint8Array =>
  Buffer.from(`${keyspace}t\x80\0\0\0\0\0\0${String.fromCharCode(table)}${rest}`, 'latin1');
const index = (keyspace: string, table: number) => [
  { start: key(keyspace, table, '_i'), end: key(keyspace, table, '_j') },
];

function lookUp(tableId: number): Uint8Array {
  return tipb.DAGRequest.encode({
    executors: [
      { tp: tipb.ExecType.TypeIndexScan, idxScan: {}, parentIdx: 2 },
      { tp: tipb.ExecType.TypeTableScan, tblScan: { tableId } },
      { tp: tipb.ExecType.TypeIndexLookUp, indexLookup: {} },
    ],
  });
}

function isAllowed(prefixes: readonly Uint8Array[], init: coprocessor.RequestInit): boolean {
  const who = { name: 'ann', isCluster: false, grants: prefixes.map((prefix) => ({ role: 'read' as const, prefix })) };
  const request = coprocessor.Request.decode(coprocessor.Request.encode({ tp: 103, ...init }));
  const [unary, stream] = [Tikv.Coprocessor, Tikv.CoprocessorStream].map(({ path }) => {
    const rule = storeRules(false).get(path);
    return decide(who, path, rule, rule?.keyed?.keysOf(request)).kind === 'yes';
  });
  assert.equal(unary, stream);
  return unary === true;
}

test('plan keys: an index lookup requires read access to the rows of its table', () => {
  const ranges = index('', 1);
  assert.equal(isAllowed([key('', 1)], { ranges, data: lookUp(1) }), true);
  assert.equal(isAllowed([key('', 1)], { ranges, data: lookUp(2) }), false);
  assert.equal(isAllowed([key('', 1, '_i')], { ranges, data: lookUp(1) }), false);
  assert.equal(isAllowed([key('', 1, '_i'), key('', 2, '_r')], { ranges, data: lookUp(2) }), true);
});

test('plan keys: each batched task is checked in its own keyspace', () => {
  const [first, second] = ['x\0\0\x01', 'x\0\0\x02'];
  const request = { ranges: index(first, 1), tasks: [{ ranges: index(second, 1) }], data: lookUp(1) };
  assert.equal(isAllowed([key(first, 1), key(second, 1)], request), true);
  assert.equal(isAllowed([key(first, 1), key(second, 1, '_i'), key('', 1)], request), false);
});

test('plan keys: a malformed plan is left to the coprocessor, and one that is too large to inspect is denied', () => {
  const ranges = index('', 1);
  assert.equal(isAllowed([key('', 1)], { ranges, data: Uint8Array.of(0xff) }), true);
  assert.equal(isAllowed([key('', 1)], { ranges, data: Buffer.from('\x12\0'.repeat(300_001), 'latin1') }), false);
});
