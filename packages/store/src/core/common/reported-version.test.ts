import assert from 'node:assert/strict';
import { test } from 'node:test';
import { reportedVersion } from './reported-version.ts';
import { STORE_VERSION } from './version.ts';

const tikv = (version: string) => ({ version, gitHash: '8e964719db' });
const tessera = (version: string) => ({ version, gitHash: 'tessera' });

test('reported version: a store reports the version of the oldest TiKV in the cluster', () => {
  assert.equal(reportedVersion([tikv('7.5.1'), tessera('8.5.0'), tikv('6.1.10'), tikv('6.1.7')]), '6.1.7');
  assert.equal(reportedVersion([tikv('9.0.0'), tikv('9.0.0-beta.2'), tikv('10.1.0')]), '9.0.0-beta.2');
});

test('reported version: without TiKV a store reports its own version, but never less than the cluster version', () => {
  assert.equal(reportedVersion([]), STORE_VERSION);
  assert.equal(reportedVersion([tikv('unknown')]), STORE_VERSION);
  assert.equal(reportedVersion([tessera('6.1.7'), tessera('6.1.7')]), STORE_VERSION);
  assert.equal(reportedVersion([tessera('9.0.0'), tessera('9.0.0')]), '9.0.0');
});
