import assert from 'node:assert/strict';
import { test } from 'node:test';
import { concatBytes, Prng, utf8 } from '@tessera/base';
import { replaceFile, sleep } from '@tessera/env';
import { createMemoryEnv, ManualClock, withTime } from '@tessera/env/memory';
import { InProcessCluster } from '../../../tests/support/in-process-cluster.ts';
import { filesContaining } from '../../../tests/support/raw-files.ts';
import { openEmbedded } from './open-embedded.ts';

const encryptedWith = (path: string) => ({
  'security.encryption.data-encryption-method': 'aes256-ctr',
  'security.encryption.master-key.type': 'file',
  'security.encryption.master-key.path': path,
});
const SMALL_REGIONS = {
  'coprocessor.region-split-size': '1MiB',
  'coprocessor.region-max-size': '1MiB',
  'raftstore.region-split-check-diff': '64KiB',
};
const KEYS = 60;
const valueFor = (i: number): Uint8Array =>
  concatBytes(utf8('PATIENT'), new Prng(i + 1).fill(new Uint8Array(i % 2 === 0 ? 80_000 : 100)));

for (const before of ['new', 'plaintext', 'encrypted only in its store']) {
  test(`embedded encryption: no file has a key or a value, in a directory that was ${before}`, () => {
    const clock = new ManualClock();
    const env = createMemoryEnv({ clock });
    const open = (settings: object) => openEmbedded('/db', { env, storeConfig: { ...SMALL_REGIONS, ...settings } });
    const leaks = (): Promise<string[]> => filesContaining(env.disk, '/db', 'PATIENT');
    const run = async (): Promise<void> => {
      for (const digit of 'ab') await replaceFile(env.disk, `/${digit}.key`, utf8(`${digit.repeat(64)}\n`));
      const first = await open(before === 'new' ? encryptedWith('/a.key') : {});
      for (let i = 0; i < KEYS; i++) await first.transaction((txn) => txn.put(`PATIENT${i}`, valueFor(i)));
      await sleep(clock, 25_000);
      await first.close();
      if (before === 'new') assert.deepEqual(await leaks(), []);
      else assert.match((await leaks()).join(), /region-meta.*\.blob/);
      if (before === 'encrypted only in its store') {
        const storeConfig = { ...encryptedWith('/a.key'), 'storage.data-dir': '/db/store' };
        await (await InProcessCluster.start({ env, directory: '/db', storeConfig })).close();
      }
      if (before !== 'plaintext') await assert.rejects(open(encryptedWith('/b.key')), /different master key/);
      await (await open(encryptedWith('/a.key'))).close();
      assert.deepEqual(await leaks(), []);

      const previous = {
        'security.encryption.previous-master-key.type': 'file',
        'security.encryption.previous-master-key.path': '/a.key',
      };
      await (await open({ ...encryptedWith('/b.key'), ...previous })).close();
      await using last = await open(encryptedWith('/b.key'));
      const snapshot = await last.snapshot();
      for (let i = 0; i < KEYS; i++)
        assert.equal(Buffer.compare((await snapshot.get(`PATIENT${i}`)) ?? utf8(''), valueFor(i)), 0);
    };
    return withTime(clock, run());
  });
}

test('embedded encryption: a master key without a method opens an existing directory, but creates none', () => {
  const clock = new ManualClock();
  const env = createMemoryEnv({ clock });
  const method = 'security.encryption.data-encryption-method';
  const { [method]: _, ...keyOnly } = encryptedWith('/a.key');
  const run = async (): Promise<void> => {
    await replaceFile(env.disk, '/a.key', utf8(`${'a'.repeat(64)}\n`));
    await assert.rejects(
      openEmbedded('/db', { env, storeConfig: keyOnly }),
      /has a master key, but would not be encrypted/,
    );
    for (const settings of [{ storeConfig: keyOnly }, { pdConfig: keyOnly }]) {
      const directory = `/${Object.keys(settings)}`;
      await assert.rejects(InProcessCluster.start({ env, directory, ...settings }), /would not be encrypted/);
    }
    await (await openEmbedded('/db', { env, storeConfig: { ...keyOnly, [method]: 'plaintext' } })).close();
    await (await openEmbedded('/db', { env, storeConfig: keyOnly })).close();
  };
  return withTime(clock, run());
});
