/** Runs the ledger under concurrent calls of two handles, in a directory and on a cluster under a grant. */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { Prng } from '@tessera/base';
import { ConstraintError, type OpenOptions, open } from '@tessera/kv';
import { run } from '../../tests/integration/program.ts';
import { eventually } from '../../tests/support/eventually.ts';
import { InProcessCluster } from '../../tests/support/in-process-cluster.ts';
import { openLedger, type Payment } from './ledger.ts';

const NAMES = ['ada', 'bob', 'hotel'];

async function exercise(location: string, options: OpenOptions): Promise<void> {
  const [received, errors] = [[] as string[], [] as unknown[]];
  let requests = 0;
  await using receiver = createServer(async (request, response) => {
    const { id } = (await json(request)) as Payment;
    const isBusy = ++requests % 7 === 0;
    if (!isBusy) received.push(id);
    response.writeHead(isBusy ? 429 : 204, { 'retry-after': '1' }).end();
  }).listen(0, '127.0.0.1');
  await once(receiver, 'listening');
  const webhookUrl = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}`;
  const all = { ...options, app: 'ledger', tracing: true, onError: (error: unknown) => void errors.push(error) };
  await using first = await open(location, all);
  await using second = await open(location, all);
  const [ledger, other] = [await openLedger(first), await openLedger(second)];
  await ledger.accounts.insert(NAMES.map((id) => ({ id, cents: 100, webhookUrl })));

  const prng = new Prng(1);
  const [jobs, violated] = [new Map<string, string>(), new Set<string>()];
  const call = async (id: string): Promise<void> => {
    const own = prng.pick([ledger, other]);
    const payment = { id, payer: prng.pick(NAMES), payee: prng.pick([...NAMES, 'nobody']), cents: prng.int(-5, 110) };
    const day = prng.int(1, 8);
    const [startsAt, endsAt] = [new Date(Date.UTC(2030, 0, day)), new Date(Date.UTC(2030, 0, day + 3))];
    try {
      jobs.set(id, await (prng.chance(0.5) ? own.pay(payment) : own.book(payment, 'suite', startsAt, endsAt)));
    } catch (error) {
      if (!(error instanceof ConstraintError)) throw error;
      violated.add(error.constraint);
    }
  };
  for (let round = 0; round < 15; round++)
    await Promise.all(Array.from('abcdef', (letter) => call(`${letter}${round}`)));
  assert.deepEqual([...violated].sort(), ['noOverdraft', 'noOverlap', 'payee', 'positive']);

  const payments = await ledger.payments.toArray();
  assert.deepEqual(payments.map(({ id }) => id).sort(), [...jobs.keys()].sort());
  for (const { id, cents } of await ledger.accounts.toArray()) {
    const moved = payments.map((one) => (Number(one.payee === id) - Number(one.payer === id)) * one.cents);
    assert.equal(
      cents,
      moved.reduce((sum, change) => sum + change, 100),
    );
    assert.ok(cents >= 0);
  }
  const bookings = await ledger.bookings.orderBy('startsAt').toArray();
  assert.ok(
    bookings.length > 0 && bookings.every(({ startsAt }, i) => startsAt >= (bookings[i - 1]?.endsAt ?? startsAt)),
  );
  await assert.rejects(ledger.pay(payments[0] as Payment), { name: 'DuplicateRowError' });

  for (const own of [ledger, other]) own.sendWebhooks();
  for (const jobId of jobs.values()) assert.equal(await ledger.webhooks.result(jobId), 204);
  assert.deepEqual([received.sort(), errors], [[...jobs.keys()].sort(), []]);
  // The stores count a backlog of this size, which the grant must allow too.
  await first.transaction((tx) =>
    Promise.all(Array.from({ length: 300 }, () => first.queue('idle').within(tx).enqueue(0))),
  );
  assert.equal((await first.queue('idle').counts()).waiting, 300);
}

test('ledger: the program of the manual prints what its comments say', async () => {
  const { stdout } = await promisify(execFile)(process.execPath, [join(import.meta.dirname, 'main.ts')]);
  assert.equal(stdout, 'noOverlap\nnoOverdraft\npayee\n4000 204\n');
});

test('ledger: it keeps its rules and sends each webhook, in a directory', async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'tessera-ledger-'));
  await exercise(directory.path, {});
});

test('ledger: it keeps its rules and sends each webhook, on a cluster under a grant', async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'tessera-ledger-'));
  const tokenFile = join(directory.path, 'cluster.token');
  writeFileSync(tokenFile, `${crypto.randomUUID()}\n`);
  const security = { 'security.users': true, 'security.cluster-token-path': tokenFile };
  await using cluster = await InProcessCluster.start({ pdConfig: security, storeConfig: security });
  const { host } = new URL(cluster.pdUrl);
  const added = await run([
    'ctl',
    '--pd',
    host,
    'user',
    'add',
    'ledger',
    '--write-namespace',
    'ledger',
    '--token-file',
    tokenFile,
  ]);
  assert.equal(added.code, 0, added.err);
  const [url, token] = [`tessera://${host}`, added.out.trim()];
  // A store learns of a new user with its next heartbeat.
  await eventually(async () => {
    await using db = await open(url, { app: 'ledger', token });
    await db.get('ready');
  });
  await exercise(url, { token });
});
