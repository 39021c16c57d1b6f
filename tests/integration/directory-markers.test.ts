/**
 * The files that keep TiKV and its PD out of a data directory must not keep the previous release out.
 * `npm run suite -- tiup repair` starts TiKV's PD on them.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { must, silentLogger } from '@tessera/base';
import { markDirectory } from '@tessera/cli/tikv-directory';
import { createNodeEnv } from '@tessera/env/node';
import { Cluster } from '../support/cluster.ts';
import { hasRelease, RELEASES, unpackRelease } from '../support/release.ts';
import { killAll } from './program.ts';

const top = mkdtempSync(join(tmpdir(), 'tessera-markers-'));
after(() => {
  killAll();
  rmSync(top, { recursive: true, force: true, maxRetries: 3 });
});

for (const [version, commit] of Object.entries(RELEASES).slice(-1)) {
  const skip = !hasRelease(commit) && `the git history does not contain release ${version}`;
  test(`directory markers: ${version} opens marked directories, and an upgrade marks them`, {
    skip,
    timeout: 300_000,
  }, async () => {
    const main = unpackRelease(commit, join(top, commit));
    writeFileSync(join(top, 'key'), `${'ab'.repeat(32)}\n`);
    const cluster = await Cluster.start({
      directory: join(top, version),
      stores: 1,
      storeConfig: `[security.encryption]
        data-encryption-method = "aes128-ctr"
        master-key = { type = "file", path = "${top}/key" }`,
      mainOf: () => main,
      argsOf: (name) => (name === 'store1' ? ['--threads', '2'] : []),
    });
    const [pd, store] = [cluster.pd, must(cluster.stores[0], 'the cluster has a store')];
    const id = await cluster.idOf(store);
    const restart = async (): Promise<void> => {
      await cluster.stop('SIGKILL');
      for (const member of [pd, store]) await member.start();
      assert.equal(await cluster.idOf(store), id);
    };
    const env = createNodeEnv({ log: silentLogger });
    await markDirectory(env, 'pd', pd.dataDir);
    await markDirectory(env, 'store', store.dataDir);
    await restart();

    const markers = [
      `${pd.dataDir}/member/snap`,
      `${store.dataDir}/log-backup-temp`,
      `${store.dataDir}/tmp_tikv.toml/README`,
    ];
    for (const marker of markers) rmSync(marker);
    pd.main = store.main = undefined;
    await restart();
    for (const marker of markers) assert.ok(statSync(marker).isFile());
    await cluster.stop('SIGKILL');
  });
}
