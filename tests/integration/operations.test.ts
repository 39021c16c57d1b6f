/**
 * Runs the command blocks of docs/operations on a cluster from `tessera init`, under the file system restrictions of its
 * units. The cluster has one host, because each further one costs as much CPU time as a dozen commands.
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { eventually, Machines, machinesUnavailable } from '../support/machines.ts';

const PAGES = join(import.meta.dirname, '../../docs/operations');
const HOST = '10.0.0.1';

/** Maps the example values of the manual to those of this cluster. */
const VALUES: readonly (readonly [string | RegExp, string])[] = [
  ['10.0.0.1 10.0.0.2 10.0.0.3', HOST],
  ['http://127.0.0.1', `https://${HOST}`],
  [' /backups', ' /mnt/backups'],
  [/(evict-leader|scrub) 4/g, '$1 1'],
  ['--threads 4', '--threads 2'],
  ['DATA', '/var/lib/tessera/store'],
];

/** Returns the commands of the page's first block that contains `marker`, without those that match `omitted`. */
function commands(page: string, marker: string, omitted?: RegExp): string[] {
  const blocks = [...readFileSync(join(PAGES, `${page}.md`), 'utf8').matchAll(/^ *```sh\n(.*?)^ *```/gms)];
  const block = blocks.find(([, text]) => text?.includes(marker))?.[1];
  assert.ok(block !== undefined, `${page}.md has no command block with: ${marker}`);
  const adapted = VALUES.reduce((text, [example, value]) => text.replaceAll(example, value), block);
  return adapted.split('\n').filter((line) => line.trim() !== '' && omitted?.test(line) !== true);
}

/** The pages that this test does not run, and the reason. */
const OTHER_PAGES: Readonly<Record<string, string>> = {
  kubernetes: 'It does not use init.',
  tiup: 'It needs TiUP. tests/tiup runs it.',
  memory: 'It starts an application.',
  'migrating-from-tikv': 'It needs TiKV.',
  'pd-high-availability': 'It starts members manually. deployment.test.ts adds one with init.',
  'pd-recovery': 'It needs lost members. The simulator follows its procedures.',
  'quorum-loss': 'It needs several hosts, of which most are lost.',
  'two-data-centers': 'It needs hosts in two data centers.',
  troubleshooting: 'It needs a lost store.',
  'raft-log-recovery': 'It needs corrupt data, and other hosts with replicas.',
  copy: 'It runs until it is stopped. tests/backup/copy.test.ts covers it.',
  verification: 'It needs a running standby. backup-upgrade.test.ts sets both rates.',
};

test('operations: every page with commands is run, or listed with a reason', () => {
  const source = readFileSync(import.meta.filename, 'utf8');
  const forgotten = readdirSync(PAGES)
    .filter((file) => readFileSync(join(PAGES, file), 'utf8').includes('```sh'))
    .map((file) => file.replace('.md', ''))
    .filter((page) => !(page in OTHER_PAGES) && !source.includes(`('${page}', `));
  assert.deepEqual(forgotten, []);
});

const options = { skip: machinesUnavailable(), timeout: 1_800_000 };

test('operations: the procedures of the manual work on a cluster from init', options, async () => {
  await using machines = await Machines.start([HOST]);
  const prelude = [...commands('deployment', 'export TESSERA_PROFILE', /doctor/), ...commands('deployment', 'curl()')];
  // The examples do not make curl fail for an HTTP error.
  await machines.run('printf "fail\\nshow-error\\n" > .curlrc');
  const run = (script: string): Promise<string> =>
    machines.run(`export CURL_HOME=$PWD\n${prelude.join('\n')}\n${script}`);
  const follow = (...block: Parameters<typeof commands>): Promise<string> => run(commands(...block).join('\n'));
  const onHost = (script: string): Promise<string> => machines.run(script, HOST);
  const stores = (): Promise<string> => run(`curl -s https://${HOST}:2379/pd/api/v1/stores`);

  // The first installation already allows another directory for backups, and has a log file.
  await machines.run('mkdir /mnt/backups /mnt/other');
  const [install = '', init = '', ...deploy] = commands('deployment', 'npm install --global ./');
  await machines.run(`${install}\n${init} --threads 1\n${commands('deployment', '--backup-dir')[0]}
    printf '[log.file]\\nfilename = "/var/log/tessera/store.log"\\n' >> tessera-cluster/hosts/${HOST}/store.toml`);
  await machines.run(deploy.join('\n').replace('--timeout 60', '--timeout 240'));
  await onHost('chown tessera /mnt/*; grep "store is ready" /var/log/tessera/store.log');

  await onHost(commands('rolling-upgrade', '--config-check', /tessera pd/).join('\n'));
  // Later installations skip these checks, which would take a quarter of the test's CPU time.
  await onHost(`sed -i '2i case "$*" in --version | *--config-check) exit ;; esac' /usr/local/bin/tessera`);

  // A certificate identifies its user on the status port too, with that user's rights.
  const config = `https://${HOST}:20180/config`;
  const curlAs = (folder: string): string =>
    `command curl -s --cacert ${folder}/ca.pem --cert ${folder}/client.pem --key ${folder}/client.key`;
  assert.match(await run(`curl -s ${config}`), /"api-version"/);
  await assert.rejects(run(`${curlAs('tessera-cluster/prometheus')} ${config} -d '{}'`), /error: 403/);
  await assert.rejects(run(`command curl -s --cacert $admin/ca.pem ${config}`), /error: 401/);
  await run(`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=admin \
    -keyout self.key -out self.pem`);
  const selfSigned = `command curl -s --cacert $admin/ca.pem --cert self.pem --key self.key ${config}`;
  await assert.rejects(run(selfSigned), /error: 401/);

  await follow('monitoring', 'ctl doctor', /tessera ctl/);
  await follow('monitoring', 'log-level');
  await follow('configuration', 'curl', /max-replicas/);
  await follow('cluster-administration', 'evict-leader', /show/);
  await follow('disk-corruption', 'scrub', /all/);
  await follow('hot-spots', 'balance grant', /show|revoke/);
  await follow('placement-rules', 'region-label');
  await follow('resource-groups', 'config/groups');
  await follow('slow-requests', 'ctl trace', /--txn/);
  await follow('slow-requests', '/profiles', /ID/);
  await run("printf 'id,name,city\\n1,Ada,London\\n' > people.csv");
  await follow('import-export', 'import people.csv', /events/);
  await run(`${commands('console', 'pkcs12').join('\n')} -passout pass:secret`);
  const browser = 'command curl -s --cacert $admin/ca.pem --cert-type P12 --cert admin.p12:secret';
  assert.match(await run(`${browser} https://${HOST}:2379/dashboard/api/locks`), /"locks"/);

  // TiDB gets a certificate with which it is an administrator, and with which it can be a server.
  await run(commands('tidb', 'add-tidb')[0] ?? '');
  const tidb = `tessera-cluster/tidb/tidb-${HOST}`;
  await run(`openssl verify -CAfile ${tidb}/ca.pem -purpose sslserver -verify_ip ${HOST} ${tidb}/server.pem`);
  const asTidb = `command curl -s --cacert ${tidb}/ca.pem --cert ${tidb}/server.pem --key ${tidb}/server.key`;
  await eventually(() => run(`${asTidb} ${config} -d '{"log.level": "info"}'`));

  // The stores write backups and logs to the directory that their units allow.
  await follow('backup', 'tessera list', /tessera /);
  await follow('point-in-time-recovery', 'backup log start', /status/);
  await follow('backup', 'tessera list', /openssl|tessera (backup|list|restore)/);
  await assert.rejects(run('tessera backup /mnt/other/one --allow-plaintext'), /read-only file system.*ReadWritePaths/);

  // A user that exists without a certificate, as after a restore or a copy, gets credentials and keeps its grants.
  const user = JSON.stringify({ name: 'shop', grants: [{ role: 'read', prefix: '' }] });
  await run(`curl -s https://${HOST}:2379/pd/api/v1/users -d '${user}'`);
  await assert.rejects(run('tessera init add-client shop --admin'), /already exists with other permissions \(read\)/);
  await run('tessera init add-client shop');
  const locks = `https://${HOST}:2379/dashboard/api/locks`;
  await run(`${curlAs('tessera-cluster/clients/shop')} ${locks}
    curl -s -H "Authorization: Bearer $(cat tessera-cluster/clients/shop/client.token)" ${locks}`);

  // Both rotations share their installations. The token's lines are run without theirs.
  await run('cp -r $admin old-admin; cp tessera-cluster/ca/cluster.token old.token');
  const tokenSteps = commands('authentication', 'rotate-token');
  for (const [at, step] of commands('security', 'rotate-ca').entries()) {
    await run(`${tokenSteps[at]?.replace(/&&.*/, '')}\n${step}`);
    const token = `-H "Authorization: Bearer $(tail -n 1 tessera-cluster/hosts/${HOST}/cluster.token)"`;
    await eventually(() => run(`curl -s ${token} ${config} https://${HOST}:2379/pd/api/v1/users`));
  }
  await run('cp $admin/ca.pem old-admin/');
  await eventually(() => assert.rejects(run(`${curlAs('old-admin')} ${config}`), /error: 401/));
  await eventually(() => assert.rejects(run(`curl -s -H "Authorization: Bearer $(cat old.token)" ${config}`)));

  // The store becomes one of two, with a new master key, and keeps its data and its online changes.
  await onHost(`${commands('security', 'master-2.key')[0]}
    sed -i 's,/master.key,/master-2.key,' /etc/tessera/store.toml
    printf '[security.encryption.previous-master-key]\\ntype = "file"\\npath = "/etc/tessera/master.key"\\n' >> /etc/tessera/store.toml
    systemctl stop tessera-store
    ${commands('inspecting-store-files', 'manifest verify', /raft-log/)[0]?.replace(/#.*/, '--data-dir /var/lib/tessera/store --master-key /etc/tessera/master.key')}`);
  await follow('deployment', 'update 10.0.0.1 --threads');
  await follow('rolling-upgrade', 'ctl wait');
  await eventually(async () => assert.equal((await stores()).match(/"state_name": ?"Up"/g)?.length, 2));
  await eventually(() => run(`curl -s https://${HOST}:20181/config -d '{"storage.block-cache.capacity": "64MiB"}'`));
  assert.match(await onHost('cat /etc/tessera/store.toml'), /^level = "info"$.*^capacity = "128MiB"$/ms);
  assert.equal(await run('tessera ctl --timeout 240 raw get hello'), 'world\n');
});
