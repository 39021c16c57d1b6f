/**
 * Tests the console in a real browser: every page on a real cluster, keyboard use, accessibility, and a cluster of
 * 10,000 regions.
 */
import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { toHex, utf8 } from '@tessera/base';
import { type Client, connect } from '@tessera/client';
import { open as openKv } from '@tessera/kv';
import axe from 'axe-core';
import type { Browser, Page } from 'playwright-core';
import { chromiumPath, openBrowser } from '../support/browser.ts';
import { MadeCluster } from '../support/made-cluster.ts';
import { killAll, Program } from './program.ts';

const PAGES = [
  '',
  'events',
  'heat',
  'regions',
  'moves',
  'entries',
  'keys',
  'tables',
  'queues',
  'locks',
  'slow',
  'profiles',
  'settings',
];
const path = chromiumPath();
const options = path === undefined ? { skip: 'no Chromium on the PATH, nor in TESSERA_CHROMIUM' } : {};

let browser: Browser;
let program: Program;
let client: Client;
let url: string;

before(async () => {
  if (path === undefined) return;
  program = new Program(['playground', '--pd-port', '0', '--store-port', '0', '--status-port', '0', '--stores', '1']);
  const [[, pd = ''], opened] = await Promise.all([program.waitFor(/^ready: pd (\S+),/m), openBrowser(path)]);
  browser = opened;
  url = `http://${pd}/dashboard/`;
  client = await connect({ pdEndpoints: [pd] });
  await client.raw.put('user/1', 'Ada');
});
after(async () => {
  await client?.close();
  await browser?.close();
  await program?.stop('SIGTERM');
  killAll();
});

/** Opens a page and records page errors and requests to other hosts in `complaints`. */
async function open(address: string, complaints: string[], width = 1280): Promise<Page> {
  // The page's content security policy would block Playwright's own scripts, including axe.
  const context = await browser.newContext({ bypassCSP: true, viewport: { width, height: 800 } });
  const page = await context.newPage();
  page.on('pageerror', (error) => complaints.push(error.message));
  page.on('request', (request) => {
    if (new URL(request.url()).host !== new URL(address).host) complaints.push(`asked ${request.url()}`);
  });
  await page.goto(address);
  return page;
}

interface AxeResult {
  readonly violations: readonly { readonly id: string; readonly nodes: readonly { readonly html: string }[] }[];
}

test('console: every page shows, in light and dark, on a phone, and is accessible', options, async () => {
  const complaints: string[] = [];
  const page = await open(url, complaints, 390);
  await page.addScriptTag({ content: axe.source });
  for (const [i, name] of PAGES.entries()) {
    await page.emulateMedia({ colorScheme: i % 2 === 0 ? 'light' : 'dark' });
    await page.evaluate(`location.replace('#/${name}')`);
    await page
      .locator('nav a[aria-current]')
      .and(page.locator(`[href="#/${name}"]`))
      .waitFor();
    await page.getByText('Loading…').first().waitFor({ state: 'detached' });
    const { violations } = (await page.evaluate('axe.run()')) as AxeResult;
    const found = violations.map(({ id, nodes }) => `${name}: ${id}: ${nodes.map(({ html }) => html).join(' ')}`);
    complaints.push(...found);
    const isTooWide = await page.evaluate('document.documentElement.scrollWidth > innerWidth');
    if (isTooWide === true) complaints.push(`${name}: is wider than a phone`);
  }
  assert.deepEqual(complaints, []);
  await page.context().close();
});

test('console: a long address stays inside its tile', options, async () => {
  const page = await open(`${url}#/events`, []);
  await page.route('**/api/overview', async (route) => {
    const overview = (await (await route.fetch()).json()) as object;
    const copy = { source: 'https://pd0.primary.databases.svc.cluster.example:2379', lagMs: 0, isLoading: false };
    await route.fulfill({ json: { ...overview, copy } });
  });
  await page.evaluate(`location.replace('#/overview')`);
  await page.getByText('Read-only copy').waitFor();
  const fits = "[...document.querySelectorAll('.tiles div')].every((tile) => tile.scrollWidth <= tile.clientWidth)";
  assert.equal(await page.evaluate(fits), true);
  await page.context().close();
});

test('console: a key is found, and changed once that is allowed, by keyboard alone', options, async () => {
  const complaints: string[] = [];
  const page = await open(`${url}#/keys`, complaints);
  const { keyboard } = page;
  await page.getByLabel('Go to key').focus();
  await keyboard.type('user/1');
  await keyboard.press('Enter');
  const value = page.getByLabel('Value', { exact: true });
  await value.waitFor();
  assert.equal(await value.inputValue(), 'Ada');
  assert.equal(await value.isEditable(), false);
  await page.getByRole('link', { name: 'enable writes in the settings' }).press('Enter');
  await page.getByLabel('dashboard.allow-writes').press('t');
  await page.getByRole('button', { name: 'Save' }).press('Enter');
  await page.getByText('Saved.').waitFor();
  await page.goBack();
  await value.focus();
  await keyboard.press('Control+A');
  await keyboard.type('Grace');
  await page.getByRole('button', { name: 'Save' }).press('Enter');
  await page.getByText('Saved.').waitFor();
  assert.equal(Buffer.from((await client.raw.get('user/1')) ?? []).toString(), 'Grace');
  page.once('dialog', (dialog) => void dialog.accept());
  await page.getByRole('button', { name: 'Delete' }).press('Enter');
  await page.getByText('Deleted.').waitFor();
  assert.equal(await client.raw.get('user/1'), undefined);
  assert.deepEqual(complaints, []);
  await page.context().close();
});

test('console: the versions of a transactional key, and the lock that a transaction holds on it', options, async () => {
  for (const name of ['<b>one</b>', 'two']) {
    const writer = await client.begin();
    await writer.put('t', name);
    await writer.commit();
  }
  const complaints: string[] = [];
  const holder = await client.begin({ pessimistic: true });
  await holder.lockKeys(['t']);
  const page = await open(`${url}#/keys?mode=txn&key=74`, complaints);
  const versions = page.getByRole('region', { name: 'Versions' });
  await versions.getByText('<b>one</b>', { exact: true }).waitFor();
  assert.equal(await versions.locator('tbody tr').count(), 2);
  await page.getByText(/^Locked by transaction \d+ since/).waitFor();
  await page.getByRole('link', { name: 'Locks' }).click();
  await page.getByRole('region', { name: 'Locks' }).getByText('PessimisticLock').waitFor();
  await holder.rollback();
  assert.deepEqual(complaints, []);
  await page.context().close();
});

test('console: shows entries of the application API, and pages through the rows of a table', options, async () => {
  await using db = await openKv(`tessera://${new URL(url).host}`);
  await db.set(['users', 'ada'], { name: 'Ada' });
  const table = await db.table({ name: 'people', columns: { id: 'int', name: 'text' }, primaryKey: 'id' });
  await table.insert(Array.from({ length: 51 }, (_, id) => ({ id, name: `person ${id}` })));
  const complaints: string[] = [];
  const page = await open(`${url}#/keys`, complaints);
  await page.getByRole('link', { name: '["users", "ada"]' }).click();
  assert.equal(await page.getByLabel('Decoded value').inputValue(), '{"name": "Ada"}');
  await page.getByRole('link', { name: 'Tables' }).click();
  await page.getByRole('link', { name: 'Next page' }).click();
  await page.getByRole('cell', { name: '"person 50"', exact: true }).waitFor();
  assert.deepEqual(complaints, []);
  await page.context().close();
});

test('console: lists the jobs of a queue, and revives and cancels them', options, async () => {
  await using db = await openKv(`tessera://${new URL(url).host}`, { app: 'shop' });
  const queue = db.queue('mails', { maxAttempts: 1 });
  const id = await queue.enqueue({ to: '<ada>' });
  await (await queue.take())?.fail('no such mailbox');
  await queue.repeat('digest', {}, { everyMs: 86_400_000 });
  const body = JSON.stringify({ 'dashboard.allow-writes': true });
  assert.equal((await fetch(new URL('/pd/api/v1/config', url), { method: 'POST', body })).status, 200);
  const complaints: string[] = [];
  const page = await open(`${url}#/queues`, complaints);
  page.on('dialog', (dialog) => void dialog.accept());
  await page.getByRole('row', { name: 'mails shop 0 1 0 1' }).waitFor();
  await page.getByRole('row', { name: /\{"to": "<ada>"\} .+: no such mailbox/ }).waitFor();
  await page.getByRole('button', { name: `Revive ${id}` }).click();
  await page.getByRole('button', { name: 'Cancel digest' }).click();
  await page.getByRole('row', { name: 'mails shop 1 0 0 0' }).waitFor();
  await page.getByRole('button', { name: `Cancel ${id}` }).click();
  await page.getByText('No queue has jobs.').waitFor();
  assert.deepEqual([complaints, await db.queues()], [[], []]);
  await page.context().close();
});

test('console: the busy keys among 10,000 regions are seen, and lead to their region', options, async () => {
  const borders = Array.from({ length: 9999 }, (_, i) => `k${String(i + 1).padStart(5, '0')}`);
  await using cluster = await MadeCluster.start({
    stores: 4,
    borders,
    minutes: 2,
    traffic: (region) => ({ readBytes: 1000, writtenBytes: region === 7777 ? 50_000_000 : 1000 }),
  });
  const complaints: string[] = [];
  const page = await open(`${cluster.url}/dashboard/#/heat`, complaints);
  const busiest = page.getByRole('region', { name: 'Hot regions' }).locator('tbody tr').first();
  await busiest.getByText('k07777 … k07778').waitFor();
  await busiest.getByRole('link', { name: 'Regions' }).click();
  await page
    .getByRole('region', { name: 'Regions', exact: true })
    .getByRole('link', { name: '7778', exact: true })
    .click();
  await page.getByText('Checker result').waitFor();
  assert.deepEqual(complaints, []);
  await page.context().close();
});

test(
  'console: names the hot keys with their store, and shows the replicas of a dead store as down',
  options,
  async () => {
    const sample = (key: string, reads: boolean): object => ({ key: toHex(utf8(key)), regionId: 1, reads });
    const samples = [
      ...Array.from({ length: 240 }, (_, i) => sample(`counters/${10 + (i % 12)}`, false)),
      ...Array.from({ length: 100 }, (_, i) => sample(`users/${(i * 379) % 2000}`, true)),
    ];
    await using cluster = await MadeCluster.start({
      stores: 3,
      borders: ['m'],
      minutes: 1,
      traffic: () => ({ readBytes: 1000, writtenBytes: 1000 }),
      status: (id) => ({
        status: 200,
        body: JSON.stringify({ requestsPerSecond: 5, samples: id === 2 ? samples : [] }),
      }),
    });
    const complaints: string[] = [];
    const page = await open(`${cluster.url}/dashboard/#/heat`, complaints);
    const hot = page.getByRole('region', { name: 'Hot keys in the last minute' }).locator('tbody tr').first();
    assert.match(await hot.innerText(), /^counters\/10 … counters\/21\s.*\s71 %\swrites\sregion 1\s2$/);
    await page.getByRole('link', { name: 'Regions' }).first().click();
    const peers = page.getByRole('region', { name: 'Regions', exact: true }).locator('.peer');
    await peers.nth(5).waitFor();
    assert.deepEqual(await peers.allInnerTexts(), ['1 leader', '2', '3', '1', '2 leader', '3']);
    await cluster.passWithout(2, 100_000);
    await page.reload();
    await peers.nth(5).waitFor();
    assert.deepEqual(await peers.allInnerTexts(), ['1 leader', '2 down', '3', '1', '2 down', '3']);
    assert.deepEqual(complaints, []);
    await page.context().close();
  },
);

test('console: in a cluster with users it requires a token and keeps it only for the tab', options, async () => {
  const directory = await mkdtemp(join(tmpdir(), 'tessera-login-'));
  const tokenFile = join(directory, 'cluster.token');
  await writeFile(tokenFile, 'c'.repeat(40));
  const config = join(directory, 'pd.toml');
  await writeFile(
    config,
    `[dashboard]\nallowed-hosts = ["pd.localhost"]\n[security]\nusers = true\ncluster-token-path = "${tokenFile}"\n`,
  );
  const urls = ['--client-urls', 'http://127.0.0.1:0', '--peer-urls', 'http://127.0.0.1:0'];
  const pd = new Program(['pd', '--config', config, '--data-dir', join(directory, 'pd'), ...urls]);
  try {
    const [, address = ''] = await pd.waitFor(/^ready: pd (\S+),/m);
    const complaints: string[] = [];
    const page = await open(`${address}/dashboard/#/settings`, complaints);
    const field = page.getByLabel('Token', { exact: true });
    await field.fill('wrong');
    await field.press('Enter');
    await page.getByText('the token is wrong or was removed').waitFor();
    await page.addScriptTag({ content: axe.source });
    const { violations } = (await page.evaluate('axe.run()')) as AxeResult;
    complaints.push(...violations.map(({ id }) => id));
    await field.fill('c'.repeat(40));
    await field.press('Enter');
    await page.getByLabel('dashboard.allow-writes').waitFor();
    assert.equal(await page.evaluate('localStorage.length + document.cookie.length'), 0);
    assert.ok(!page.url().includes('ccc'));
    await page.getByRole('button', { name: 'Log out' }).click();
    await field.waitFor();
    assert.deepEqual(complaints, []);
    // Chromium resolves this name to the loopback address, but the page treats it as a remote host.
    await page.goto(`${address.replace('127.0.0.1', 'pd.localhost')}/dashboard/#/settings`);
    await field.fill('c'.repeat(40));
    assert.equal(await page.getByRole('button', { name: 'Log in' }).isDisabled(), true);
    await page.getByLabel('without TLS').check();
    await field.press('Enter');
    await page.getByLabel('dashboard.allow-writes').waitFor();
    await page.context().close();
  } finally {
    await pd.stop('SIGTERM');
    await rm(directory, { recursive: true, force: true });
  }
});

test('console: a row is found by its key, and rows are filtered and sorted by an index', options, async () => {
  const orders = await client.table({
    name: 'zone/orders',
    columns: { tenant: 'text', id: 'int', status: 'text', total: 'bigint' },
    primaryKey: ['tenant', 'id'],
    indexes: { byStatus: ['status', 'total'] },
  });
  const status = (id: number): string => (id % 2 === 0 ? 'new' : 'paid');
  await orders.insert([0, 1, 2, 3].map((id) => ({ tenant: 'acme', id, status: status(id), total: BigInt(10 - id) })));
  const complaints: string[] = [];
  const page = await open(`${url}#/tables?table=zone/orders`, complaints);
  const shows = (ids: string): Promise<unknown> =>
    page.waitForFunction(
      `[...document.querySelectorAll('tbody td:nth-child(2)')].map((td) => td.textContent).join() === '${ids}'`,
    );
  const find = async (values: Readonly<Record<string, string>>): Promise<void> => {
    for (const [column, value] of Object.entries(values)) await page.getByLabel(column, { exact: true }).fill(value);
    await page.getByRole('button', { name: 'Find' }).click();
  };
  await find({ tenant: 'acme', id: '2' });
  await shows('2');
  await find({ id: 'two' });
  await page.getByText('invalid value for the column id').waitFor();
  await page.getByLabel('Sort by').selectOption('byStatus');
  await shows('2,0,3,1');
  await find({ status: 'paid' });
  await shows('3,1');
  await page.getByLabel('Descending').click();
  await shows('1,3');
  assert.deepEqual(complaints, []);
  await page.context().close();
});
