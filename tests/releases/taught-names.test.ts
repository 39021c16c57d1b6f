import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readText } from '../../tools/house.ts';
import { lostNames } from './taught-names.ts';

test('taught names: a removed name is reported only if the manual has it in its code', () => {
  const report = readText('etc/tessera-kv.api.md');
  const without = report.replace(/^function openEmbedded.*|^ +\t(groupBy|cancelRepeat|revive)\b.*/gm, '');
  const lost = lostNames('Call `openEmbedded` to revive it.\n```js\nrows.groupBy(a);\n```', report, without);
  assert.deepEqual(lost.toSorted(), ['Query.groupBy', 'Selection.groupBy', 'Table.groupBy', 'openEmbedded']);
});

test('taught names: a member may move to a base type', () => {
  const moved = 'interface Base {\n    \treadonly a?: 1;\n}\ninterface Options<T extends X> extends Base<T> {\n}';
  assert.deepEqual(lostNames('`a`', 'interface Options {\n    \treadonly a?: 1;\n}', moved), []);
});
