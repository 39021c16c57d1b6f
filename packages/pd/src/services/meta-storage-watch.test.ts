import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, prefixEnd, utf8 } from '@tessera/base';
import { KV } from '@tessera/proto/etcdserverpb';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import { Trio } from '../testing/trio.ts';

const GROUPS = 'resource_group/settings/';

test('meta storage: a watch of resource groups resumes at a compacted or future revision, and others fail', async () => {
  const trio = new Trio();
  await trio.start([0], { 'initial-cluster': '' });
  const put = async (name: string, value: string): Promise<number> =>
    (await trio.during(trio.client(0).unary(KV.Put, { key: utf8(GROUPS + name), value: utf8(value) }))).header
      ?.revision ?? 0;
  const watch = (prefix: string, startRevision: number): string[] => {
    const seen: string[] = [];
    const stream = trio.client(0).stream(MetaStorage.Watch, {
      message: ({ events }) => {
        for (const { kv } of events)
          if (kv) seen.push(`${fromUtf8(kv.key).slice(GROUPS.length)}=${fromUtf8(kv.value)}`);
      },
      end: () => seen.push('end'),
    });
    stream.send({ key: utf8(prefix), rangeEnd: prefixEnd(utf8(prefix)), startRevision });
    return seen;
  };
  await put('known', '1');
  const from = await put('b', '1');
  await put('b', '2');
  await trio.during(trio.client(0).unary(KV.Compact, { revision: await put('a', '1') }));
  await trio.during(trio.client(0).unary(KV.DeleteRange, { key: utf8(`${GROUPS}b`) }));
  const watches = [watch(GROUPS, from), watch(GROUPS, from + 1000), watch('other/', from)];
  await trio.pass(100);
  await put('a', '2');
  await trio.pass(100);
  assert.deepEqual(watches, [['b=2', 'a=1', 'b=', 'a=2'], ['known=1', 'a=1', 'a=2'], ['end']]);
  await trio.close();
});
