/** Runs the commands of docs/operations/deployment.md as they are written, on machines that are Linux namespaces. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { eventually, Machines, machinesUnavailable } from '../support/machines.ts';

const PAGE = readFileSync(join(import.meta.dirname, '../../docs/operations/deployment.md'), 'utf8');
const BLOCKS = [...PAGE.matchAll(/^```sh\n(.*?)^```/gms)].map(([, text = '']) => text);
const options = { skip: machinesUnavailable(), timeout: 900_000 };

/** Returns a command of the page's tables. */
function mentioned(command: string): string {
  assert.ok(PAGE.includes(`\`${command}\``), command);
  return command;
}

test('deployment: five commands give a secure cluster, which init then extends and renews', options, async () => {
  const [five = '', doctor = ''] = BLOCKS;
  assert.equal(five.trim().split('\n').length, 5);
  await using machines = await Machines.start(['10.0.0.1', '10.0.0.2', '10.0.0.3', '10.0.0.4']);
  await machines.run(five);
  const admin = (script: string): Promise<string> => machines.run(`${doctor.split('\n')[0]}\n${script}`);
  assert.equal(await admin('tessera ctl raw get hello'), 'world\n');

  // Every protection is on, and the servers run as the service user.
  const admins = 'tessera-cluster/clients/admin';
  const curl = (folder: string): string =>
    `curl -fsS --cacert ${folder}/ca.pem --cert ${folder}/client.pem --key ${folder}/client.key -H "Authorization: Bearer $(cat ${folder}/client.token)"`;
  await assert.rejects(
    machines.run(`curl -fsS --cacert ${admins}/ca.pem https://10.0.0.1:2379/health`),
    /curl: \((35|55|56)\)/,
  );
  await assert.rejects(admin('TESSERA_TOKEN=wrong tessera ctl raw get hello'), /token is wrong/);
  await machines.run(
    'test "$(stat -c %U /var/lib/tessera/store/key.dict)" = tessera; ! grep -r world /var/lib/tessera',
    '10.0.0.1',
  );
  await eventually(async () => assert.equal((await admin('tessera ctl store list')).match(/ Up /g)?.length, 3));
  assert.equal(await admin('tessera ctl wait --limit 240'), 'all servers are ready\n');
  await eventually(async () => {
    // Further warnings can describe the limits and the disk of the machine that runs the test.
    const problems = await machines.run(`${doctor.trim()} || echo "exit $?"`);
    assert.match(problems, /^warning: No backup.*^exit 1$/ms);
    assert.doesNotMatch(problems, /garbage collection|single copy|certificate|clock|setting/i);
  });

  // Prometheus reaches the status ports that PD lists, and may do nothing else. A store saves an online change.
  const prometheus = curl('tessera-cluster/prometheus');
  assert.match(await machines.run(`${prometheus} https://10.0.0.2:2379/prometheus/targets`), /"10\.0\.0\.3:20180"/);
  assert.match(await machines.run(`${prometheus} https://10.0.0.3:20180/metrics`), /^tikv_/m);
  await assert.rejects(machines.run(`${prometheus} https://10.0.0.2:2379/pd/api/v1/users`), /403/);
  await machines.run(`${curl(admins)} https://10.0.0.1:20180/config -d '{"gc.batch-keys": 77}'`);

  await machines.run(mentioned('tessera init add-client shop --write-namespace shop'));
  const shop = (namespace: string): Promise<string> =>
    machines.run(`echo "await db.set(['a'], 1); return db.get(['a'])" |
      tessera shell --profile tessera-cluster/clients/shop/profile.toml --app ${namespace}`);
  assert.equal(await shop('shop'), '1\n');
  await assert.rejects(shop('other'), /user shop/);

  // The hosts of a client can be added afterwards.
  await machines.run('tessera init add-client ticdc --admin');
  await machines.run(mentioned('tessera init add-client ticdc --admin --serves 10.0.0.1,10.0.0.2'));

  const install = (host: string): Promise<string> =>
    machines.run(
      `scp -r tessera-kv-*.tgz tessera-cluster/hosts/${host} ${host}:; ssh ${host} sudo sh ${host}/install.sh tessera-kv-*.tgz`,
    );
  await machines.run(mentioned('tessera init add-host 10.0.0.4 --with-pd'));
  await install('10.0.0.4');
  await eventually(async () => assert.match(await admin('tessera ctl store list'), /10\.0\.0\.4:20180 +Up/));
  await eventually(async () => assert.match(await admin('tessera ctl member'), /pd-10\.0\.0\.4/));

  await machines.run(mentioned('tessera init renew'));
  const ticdc = new X509Certificate(await machines.run('cat tessera-cluster/clients/ticdc/client.pem'));
  assert.equal(ticdc.subjectAltName, 'IP Address:10.0.0.1, IP Address:10.0.0.2');
  assert.ok(ticdc.keyUsage.includes('1.3.6.1.5.5.7.3.1'), 'the certificate is valid for a server');
  await install('10.0.0.1');
  await install('10.0.0.2');
  assert.match(await machines.run('cat /etc/tessera/store.toml', '10.0.0.1'), /10\.0\.0\.4:2379.*batch-keys = 77/s);
  assert.match(await machines.run('cat /etc/tessera/store.toml', '10.0.0.2'), /10\.0\.0\.4:2379/);
  const served = 'openssl s_client -connect 10.0.0.1:20160 </dev/null 2>/dev/null | openssl x509';
  await eventually(() => machines.run(`${served} | cmp - tessera-cluster/hosts/10.0.0.1/server.pem`));
  assert.equal(await shop('shop'), '1\n');

  const foreign = 'scp -r tessera-cluster/hosts/10.0.0.2 10.0.0.1:; ssh 10.0.0.1 sudo sh 10.0.0.2/install.sh';
  await assert.rejects(machines.run(foreign), /belongs to another host or cluster, so nothing was changed/);
});

test('deployment: the systemd recipe works under its service user, with a reachable status port', options, async () => {
  await using machines = await Machines.start(['10.0.0.1']);
  const recipe = BLOCKS.find((text) => text.includes('useradd')) ?? assert.fail();
  await machines.run('npm install --global tessera-kv-*.tgz; scp tessera-kv-*.tgz 10.0.0.1:');
  await machines.run(`npm install --global tessera-kv-*.tgz\n${recipe}`, '10.0.0.1');
  await eventually(() => machines.run('tessera ctl --pd 10.0.0.1:2379 raw put a b'));
  assert.match(await machines.run('curl -fsS 10.0.0.1:2379/prometheus/targets'), /"10\.0\.0\.1:20180"/);
  await machines.run(`curl -fsS 10.0.0.1:20180/config -d '{"gc.batch-keys": 77}'`);
  assert.match(await machines.run('cat /etc/tessera/store.toml', '10.0.0.1'), /batch-keys = 77/);
});
