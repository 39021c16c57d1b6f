import assert from 'node:assert/strict';
import { test } from 'node:test';
import { releaseRefusal, storeRefusal, VERSION } from './version.ts';

test('releases: only adjacent minor releases work together, in both directions', () => {
  const releases = ['0.9.0', '0.10.0', '0.11.3', '0.12.0-rc.1', '0.13.0', '1.11.0', 'x', undefined];
  const acceptedBy = (own: string) => releases.filter((one) => releaseRefusal('PD', one, own) === undefined);
  assert.deepEqual(acceptedBy('0.11.0'), ['0.10.0', '0.11.3', '0.12.0-rc.1', undefined]);
  assert.deepEqual(acceptedBy('0.12.1'), ['0.11.3', '0.12.0-rc.1', '0.13.0']);
  assert.match(
    `${releaseRefusal('PD', '0.9.0', '0.11.0')}`,
    /^PD runs Tessera 0\.9\.0.*0\.11\.0.*one release at a time/,
  );
});

test("releases: a store is judged by its git hash, and TiKV's is never refused", () => {
  const hashes = ['', 'a2c58c94f89cbb410e66d8f85c236308d6fc64f0', `tessera-${VERSION}-abc`];
  const old = ['tessera', 'tessera-0123abc', 'tessera-0.9.0'];
  assert.deepEqual(
    [...hashes, ...old].filter((gitHash) => storeRefusal({ id: 1, gitHash })),
    old,
  );
});
