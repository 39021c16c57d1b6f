import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromLatin1 } from '@tessera/base';
import * as pdpb from '@tessera/proto/pdpb';
import { Fixture } from '../testing/fixture.ts';

const { PD } = pdpb;
const V1 = '/pd/api/v1';

/** Creates regions 11, 12, ... with a boundary at each key. */
async function regionsAt(...borders: string[]): Promise<Fixture> {
  const f = await Fixture.bootstrapped();
  const regions = ['', ...borders].map((start, i) => ({
    id: 11 + i,
    startKey: fromLatin1(start),
    endKey: fromLatin1(borders[i] ?? ''),
    regionEpoch: { version: 2, confVer: 1 },
    peers: [{ id: 100 + i, storeId: 1 }],
  }));
  await f.call(PD.ReportBatchSplit, { regions });
  return f;
}

test('http: keys in URLs are bytes, in paths and in queries', async () => {
  // 11 | 12 "a b" | 13 "a+" | 14 "b\xc3" | 15 "\x80" | 16 "\xf5"
  const f = await regionsAt('a b', 'a+', 'b\xc3', '\x80', '\xf5');
  const region = async (key: string, format = '') => {
    const { status, json } = await f.http(`${V1}/region/key/${key}${format}`);
    return status === 200 ? (json as { id: number }).id : status;
  };
  const cases: [string, number][] = [
    ['a%20b', 12],
    // Go's url.QueryEscape, which pd-ctl uses for keys in paths, too.
    ['a+b', 12],
    ['a%2Bb', 13],
    ['b%C3', 14],
    ['%80', 15],
    ['%F4%FF', 15],
    ['%F5', 16],
    ['%f5%00', 16],
    ['%2F', 11],
    // These are four literal characters of a key, not an escape sequence.
    ['%5Cxf5', 11],
    ['%F', 400],
  ];
  for (const [key, id] of cases) assert.equal(await region(key), id, key);
  assert.equal(await region('F5', '?format=hex'), 16);

  const scan = async (query: string) => {
    const { regions } = (await f.http(`${V1}/regions/key?${query}`)).json as { regions: { id: number }[] };
    return regions.map(({ id }) => id);
  };
  assert.deepEqual(await scan('key=%80&end_key=%F5'), [15]);
  assert.deepEqual(await scan('key=a+b&end_key=a%2B'), [12]);
  assert.deepEqual(await scan('key=F5&end_key=&format=hex'), [16]);
  assert.equal((await f.http(`${V1}/regions/key?key=%G0`)).status, 400);
  const stats = await f.http(`${V1}/stats/region?start_key=%80&end_key=%F5%01`);
  assert.equal((stats.json as { count: number }).count, 2);
  assert.equal((await f.http(`${V1}/regions/replicated?startKey=F5&endKey=`)).status, 200);
  assert.equal((await f.http(`${V1}/regions/replicated?startKey=zz&endKey=`)).status, 400);
  await f.close();
});
