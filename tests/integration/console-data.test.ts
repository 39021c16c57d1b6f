/** Tests the console's views of an application's data in a real browser, on an embedded database. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { toHex } from '@tessera/base';
import { tablePrefix } from '@tessera/codec';
import type { Flame, KeyPage, Overview } from '@tessera/dashboard/api';
import { open } from '@tessera/kv';
import { encodeValue, Layout } from '@tessera/kv-format';
import axe from 'axe-core';
import type { Browser, Locator, Page } from 'playwright-core';
import { chromiumPath, openBrowser } from '../support/browser.ts';

const path = chromiumPath();
const options = path === undefined ? { skip: 'no Chromium on the PATH, nor in TESSERA_CHROMIUM' } : {};

let browser: Browser;
let db: Awaited<ReturnType<typeof open>>;
let url = '';

const api = (target: string | URL, body?: unknown): Promise<Response> =>
  fetch(
    target instanceof URL ? target : new URL(`api/${target}`, url),
    body === undefined ? {} : { method: 'POST', headers: { 'x-tessera-console': '1' }, body: JSON.stringify(body) },
  );

before(async () => {
  if (path === undefined) return;
  browser = await openBrowser(path);
  db = await open(':memory:', { app: 'shop', console: { port: 0, onListening: (address) => (url = address) } });
  for (let i = 0; i < 6; i++) await db.set(['sessions', `s${i}`], { user: i });
  for (let i = 0; i < 60; i++) await db.set(['users', i], { name: `user ${i}` });
  assert.equal((await api('entries/entry?app=shop&key=1', { version: '', value: '1' })).status, 403);
  await api('settings', { 'dashboard.allow-writes': true });
  assert.equal((await api('entries/entry?app=blog&key=["posts",1]', { version: '', value: '1' })).status, 200);
});
after(async () => {
  await browser?.close();
  await db?.close();
});

function pageTest(title: string, work: (page: Page) => Promise<void>): void {
  test(`console: ${title}`, options, async () => {
    await using context = await browser.newContext({
      viewport: { width: 1280, height: 700 },
      timezoneId: 'Asia/Tokyo',
    });
    const page = await context.newPage();
    const errors: string[] = [];
    page.on('pageerror', (error) => errors.push(error.message));
    await work(page);
    assert.deepEqual(errors, []);
  });
}

const link = (page: Page | Locator, name: string): Locator => page.getByRole('link', { name, exact: true });
const button = (page: Page, name: string): Locator => page.getByRole('button', { name, exact: true });
const editor = (page: Page): Locator => page.getByLabel('Value', { exact: true });
const rowsOf = (page: Page, name: string): Locator =>
  page.getByRole('region', { name, exact: true }).locator('tbody tr');

async function hasRows(rows: Locator, count: number): Promise<void> {
  await rows.nth(count - 1).waitFor();
  await rows.nth(count).waitFor({ state: 'detached' });
}

async function enter(page: Page, label: string, text: string): Promise<void> {
  await page.getByLabel(label, { exact: true }).fill(text);
  await page.keyboard.press('Enter');
}

async function assertInViewport(element: Locator): Promise<void> {
  const { x, y, width, height } = (await element.boundingBox()) ?? assert.fail('it is not displayed');
  assert.ok(x >= 0 && y >= 0 && x + width <= 1280 && y + height <= 700, `it is at ${x}, ${y}`);
}

pageTest('entries are browsed by app and prefix, with reload and Back', async (page) => {
  const rows = rowsOf(page, 'Entries');
  await page.goto(`${url}#/keys`);
  await enter(page, 'Go to key', '["sessions"]');
  await hasRows(rowsOf(page, 'Apps'), 2);
  await link(page, 'shop').click();
  await hasRows(rows, 6);
  await link(page, 'All entries').click();
  await link(page, '"users"').click();
  await link(page, '["users", 49]').click();
  assert.equal(await editor(page).inputValue(), '{"name": "user 49"}');
  await assertInViewport(editor(page));
  await page.evaluate(axe.source);
  assert.deepEqual(await page.evaluate('axe.run().then(({ violations }) => violations.map(({ id }) => id))'), []);
  await page.reload();
  assert.equal(await editor(page).inputValue(), '{"name": "user 49"}');
  await link(page, 'Next page').click();
  await hasRows(rows, 10);
  await enter(page, 'Key or prefix', '"blog": ["posts"]');
  await hasRows(rows, 1);
  await page.goBack();
  await hasRows(rows, 10);
});

pageTest('each kind of key and value is saved so that the application reads it', async (page) => {
  const at = '2030-01-31T12:00:00.000Z';
  const cases: [
    key: string,
    part: string | number | bigint | boolean | Date | Uint8Array,
    text: string,
    value: unknown,
  ][] = [
    ['"new"', 'new', '{"user": 9, "$date": null}', { user: 9, $date: null }],
    ['5n', 5n, '[5n, -0, NaN, -Infinity, undefined, true]', [5n, -0, Number.NaN, -Infinity, undefined, true]],
    ['-1.5', -1.5, '"  a   b\\n\\u{a0}"', '  a   b\n\u00a0'],
    ['true', true, '0x00FF', Uint8Array.of(0, 255)],
    [
      `Date(${at})`,
      new Date(at),
      `Map([[Date(${at}), Set([0x01])]])`,
      new Map([[new Date(at), new Set([Uint8Array.of(1)])]]),
    ],
    [
      '0x00',
      Uint8Array.of(0),
      'Instant(2030-01-31T12:00:00.000000001Z)',
      Temporal.Instant.from('2030-01-31T12:00:00.000000001Z'),
    ],
    ['"a  \\u{202e}"', 'a  \u202e', 'PlainDate(2030-01-31)', Temporal.PlainDate.from('2030-01-31')],
  ];
  await page.goto(`${url}#/entries?app=shop`);
  for (const [key, part, text, value] of cases) {
    await enter(page, 'Key or prefix', `["kinds", ${key}]`);
    await page.getByRole('link', { name: `Create the entry ["kinds", ${key}]` }).click();
    await editor(page).fill(text);
    await button(page, 'Save').click();
    await page.getByText('Saved.').waitFor();
    const read = await db.get(['kinds', part]);
    assert.deepEqual([read, String(read)], [value, String(value)]);
    assert.deepEqual(await rowsOf(page, 'Entries').locator('code').allInnerTexts(), [`["kinds", ${key}]`, text]);
  }
  assert.equal((await db.list({ prefix: ['kinds'] }).toArray()).length, cases.length);
});

pageTest('an edit keeps the expiry, and overwrites no newer value; a deletion asks first', async (page) => {
  await db.set('token', 1, { ttlMs: 3_600_000 });
  const { expiresAt } = (await db.getEntry('token')) ?? assert.fail();
  await page.goto(`${url}#/entries?app=shop&key=["token"]`);
  const save = async (text: string, outcome: string): Promise<void> => {
    await editor(page).fill(text);
    await button(page, 'Save').click();
    await page.getByText(outcome).waitFor();
    await assertInViewport(page.getByText(outcome));
  };
  await save('{"a": ', 'Save failed: invalid value');
  await db.increment('token');
  await save('7', 'has changed since it was loaded');
  await button(page, 'Load the new value').click();
  assert.equal(await editor(page).inputValue(), '2');
  await save('7', 'Saved.');
  const saved = await db.getEntry('token');
  assert.equal(saved?.value, 7);
  assert.ok(Math.abs(Number(saved.expiresAt) - Number(expiresAt)) < 60_000);
  // Without a listener, the question is dismissed.
  await button(page, 'Delete').click();
  assert.equal(await db.get('token'), 7);
  page.once('dialog', (dialog) => void dialog.accept());
  await button(page, 'Delete').click();
  await page.getByText('Deleted.').waitFor();
  assert.equal(await db.get('token'), undefined);
});

pageTest('the bytes of entries and tables are read-only, and an unreadable entry can be repaired', async (page) => {
  const table = await db.table({ name: 'guarded', columns: { id: 'int', text: 'text' }, primaryKey: 'id' });
  await table.insert({ id: 1, text: 'long'.repeat(100) });
  await db.set('broken', 'long'.repeat(100));
  for (const mode of ['txn', 'raw']) {
    for (const from of ['74', 'F5']) {
      const [pair] = ((await (await api(`keys?mode=txn&from=${from}`)).json()) as KeyPage).pairs;
      for (const value of ['00', undefined])
        assert.equal((await api('keys', { mode, key: pair?.key, value })).status, 403);
    }
  }
  const stored = Buffer.from('\xf5kv\x02shop\0d\x02broken\0', 'latin1');
  await db.client.transaction((txn) => txn.put(stored, '{"user": 9}'));
  await assert.rejects(db.get('broken'), { name: 'UnreadableEntryError' });
  await page.goto(`${url}#/keys?mode=txn&key=${toHex(stored)}`);
  assert.deepEqual([await editor(page).isEditable(), await button(page, 'Save').count()], [false, 0]);
  await link(page, 'Show all').and(page.locator('.panel a')).click();
  await page.getByText('long'.repeat(100)).waitFor();
  await link(page, 'Open the entry').click();
  await page.getByText('Save a new value, or delete the entry.').waitFor();
  await editor(page).fill('{user: 9}');
  await button(page, 'Save').click();
  await page.getByText('Saved.').waitFor();
  assert.deepEqual(await db.get('broken'), { user: 9 });
});

pageTest('cells are shown as they are, open whole, and are found by null', async (page) => {
  const columns = { id: 'int', note: 'text?', data: 'json' } as const;
  const table = await db.table({ name: 'notes', columns, primaryKey: 'id', indexes: { byNote: ['note'] } });
  await table.insert([
    { id: 1, note: '  a   b  \n', data: '123' },
    { id: 2, note: null, data: 123 },
    { id: 3, note: 'null', data: `${'x'.repeat(3000)}end` },
  ]);
  const rows = rowsOf(page, 'Rows of shop/notes');
  await page.goto(`${url}#/tables?table=shop/notes`);
  await hasRows(rows, 3);
  assert.deepEqual((await rows.locator('code').allInnerTexts()).slice(0, 6), [
    '1',
    '"  a   b  \\n"',
    '"123"',
    '2',
    'null',
    '123',
  ]);
  await link(page, 'Show all').click();
  await page.getByText('xend"').waitFor();
  await page.getByLabel('Sort by').selectOption('byNote');
  for (const [note, id] of [
    ['null', '2'],
    ['"null"', '3'],
    ['"  a   b  \\n"', '1'],
  ] as const) {
    await enter(page, 'note', note);
    await rows.locator('td:first-child').getByText(id).waitFor();
    await hasRows(rows, 1);
  }
});

pageTest('the link of a stored row opens that row', async (page) => {
  const columns = {
    a: 'text',
    b: 'datetime',
    c: 'date',
    d: 'boolean',
    e: 'real',
    f: 'bytes',
    g: 'duration',
    h: 'bigint',
  } as const;
  const table = await db.table({ name: 'wide', columns, primaryKey: ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'] });
  const row = {
    a: 'null ',
    b: new Date(1_900_000_000_123),
    c: '1815-12-23',
    d: true,
    e: -1.5,
    f: Uint8Array.of(255),
    g: 1500,
  };
  await table.insert([1n, 2n].map((h) => ({ ...row, h })));
  await page.goto(`${url}#/keys?mode=txn&from=74`);
  await link(page, 'a row of shop/wide').nth(1).click();
  await hasRows(rowsOf(page, 'Rows of shop/wide'), 1);
  await page.getByRole('cell', { name: '2n', exact: true }).waitFor();
});

pageTest('the link of a stored row opens that row if its key has a decimal or a collation', async (page) => {
  const columns = { name: 'text collate utf8mb4_general_ci', price: 'decimal(6,2)' } as const;
  for (const primaryKey of [
    ['name', 'price'],
    ['price', 'name'],
  ] as const) {
    const table = await db.table({ name: `by_${primaryKey[0]}`, columns, primaryKey });
    await table.insert(['Ada', 'Grace'].flatMap((name) => ['-1.50', '2.25'].map((price) => ({ name, price }))));
    const { id, name } = await table.describe();
    await page.goto(`${url}#/keys?mode=txn&from=${toHex(tablePrefix(id))}`);
    await link(page, `a row of shop/by_${primaryKey[0]}`).nth(3).click();
    const rows = rowsOf(page, `Rows of shop/by_${primaryKey[0]}`);
    await hasRows(rows, 1);
    assert.deepEqual(await rows.locator('code').allInnerTexts(), ['"Grace"', '"2.25"'], name);
    await link(page, 'All rows').click();
    await hasRows(rows, 4);
  }
});

pageTest('an entry with a malformed key can be deleted, and no other key by its bytes', async (page) => {
  const stored = (rest: string): Buffer => Buffer.from(`\xf5kv\x02shop\0${rest}`, 'latin1');
  await db.set(['odd', 1], 1);
  await db.client.transaction((txn) => txn.put(stored('d\x02odd\0\x7f'), 'x'));
  for (const rest of ['d\x02odd\0', 'q\x7f'])
    assert.equal((await api(`entries/entry?app=shop&stored=${toHex(stored(rest))}`, {})).status, 400);
  await page.goto(`${url}#/entries?app=shop&prefix=["odd"]`);
  await hasRows(rowsOf(page, 'Entries'), 2);
  page.once('dialog', (dialog) => void dialog.accept());
  await page.getByRole('button', { name: 'Delete the unreadable key' }).click();
  await hasRows(rowsOf(page, 'Entries'), 1);
  assert.equal((await db.list({ prefix: ['odd'] }).toArray()).length, 1);
});

pageTest('in API V2, entries are browsed and saved in their keyspace', async (page) => {
  let address = '';
  const served = { port: 0, onListening: (at: string) => (address = at) };
  await using v2 = await open(':memory:', { app: 'shop', keyspace: 'DEFAULT', console: served });
  await v2.set(['sessions', 'a'], { user: 1 });
  await api(new URL('api/settings', address), { 'dashboard.allow-writes': true });
  await page.goto(`${address}#/entries`);
  await link(page, '["sessions", "a"]').click();
  await page.getByText('Entry of shop').waitFor();
  await editor(page).fill('{user: 2n}');
  await button(page, 'Save').click();
  await page.getByText('Saved.').waitFor();
  assert.deepEqual(await v2.get(['sessions', 'a']), { user: 2n });
  await link(page, 'Versions and stored bytes').click();
  await hasRows(rowsOf(page, 'Versions'), 2);
  await link(page, 'Open the entry').click();
  await page.getByText('Entry of shop').waitFor();
  assert.match(page.url(), /keyspace=0/);
});

pageTest('a pending or failed search shows no earlier rows, and the page recovers', async (page) => {
  await page.clock.install();
  await page.goto(`${url}#/entries?app=shop&prefix=["sessions"]`);
  const rows = rowsOf(page, 'Entries');
  await hasRows(rows, 6);
  const { promise, resolve } = Promise.withResolvers<void>();
  await page.route('**/api/entries?*', (route) =>
    promise.then(() => route.fulfill({ status: 503, json: 'no leader' })),
  );
  await enter(page, 'Key or prefix', '["users"]');
  await page.getByText('Loading…').waitFor();
  assert.equal(await rows.count(), 0);
  // A slow failure must not delay the next request.
  await page.clock.runFor(5000);
  resolve();
  await page.getByText('no leader').waitFor();
  assert.equal(await rows.count(), 0);
  await page.unrouteAll();
  await page.clock.runFor(2500);
  await hasRows(rows, 50);
});

pageTest('a job is found by its ID, revived once by a double click, and its queue stays selected', async (page) => {
  const queue = db.queue('mails', { maxAttempts: 1 });
  const ids = [
    await queue.enqueue(`${'x'.repeat(3000)}end`),
    await queue.enqueue(Temporal.PlainDate.from('2030-01-31')),
  ];
  for (const _ of ids) await (await queue.take())?.fail('e'.repeat(500));
  await db.queue('other').enqueue(1);
  const questions: string[] = [];
  page.on('dialog', (dialog) => {
    questions.push(dialog.message());
    void dialog.accept();
  });
  await page.goto(`${url}#/queues`);
  await page.getByText('PlainDate(2030-01-31)').waitFor();
  await assertInViewport(button(page, `Discard ${ids[0]}`));
  await link(page, 'Show all').click();
  await page.getByText('xend"').waitFor();
  await enter(page, 'Job ID', 'missing');
  await page.getByText('No job has this ID.').waitFor();
  await enter(page, 'Job ID', ids[1] ?? '');
  await button(page, `Revive ${ids[1]}`).dblclick({ delay: 100 });
  await assertInViewport(page.getByText(`Revive ${ids[1]}: done.`));
  assert.deepEqual([questions, (await queue.counts()).waiting], [[], 1]);
  await queue.cancel(ids[1] ?? '');
  await enter(page, 'Job ID', '');
  await button(page, `Discard ${ids[0]}`).click();
  await page.getByText('No jobs.').waitFor();
  await hasRows(rowsOf(page, 'Queues'), 1);
  await page.getByRole('heading', { name: 'Jobs of mails in the app shop' }).waitFor();
});

pageTest("a flame graph's URL has its time, zoom and search, also in another time zone", async (page) => {
  const overview = (await (await api('overview')).json()) as Overview;
  const root = { name: '', value: 4, children: [{ name: 'main', value: 3, children: [{ name: 'apply', value: 2 }] }] };
  const untilMs = Date.parse('2020-01-31T12:00+09:00');
  const serve = async (tab: Page): Promise<void> => {
    await tab.route('**/api/overview', (route) => route.fulfill({ json: { ...overview, isEmbedded: false } }));
    await tab.route('**/api/flame?*', (route) => {
      const isFound = route.request().url().includes(`until=${untilMs}`);
      return route.fulfill({ json: { state: 'ok', root: isFound ? root : { name: '', value: 0 }, found: 1, used: 1 } });
    });
  };
  await serve(page);
  await page.goto(`${url}#/profiles`);
  await page.getByLabel('Until').fill('2020-01-31T12:00');
  await button(page, 'main').click();
  await page.getByLabel('Find function').pressSequentially('app');
  await using other = await browser.newPage({ timezoneId: 'America/New_York' });
  await serve(other);
  await other.goto(page.url());
  await other.getByLabel('Flame graph, 2 levels').locator('.found').getByText('apply').waitFor();
  assert.equal(await other.getByLabel('Until').inputValue(), '2020-01-30T22:00');
  await page.goBack();
  await page.getByLabel('Flame graph, 3 levels').waitFor();
});

pageTest("a zoom pins a flame graph's time, and an empty period is explained", async (page) => {
  const overview = (await (await api('overview')).json()) as Overview;
  const served = (await (await api('flame')).json()) as Flame;
  const untilMs = served.untilMs ?? assert.fail('the response has no time');
  const root = { name: '', value: 4, children: [{ name: 'main', value: 3 }] };
  await page.route('**/api/overview', (route) => route.fulfill({ json: { ...overview, isEmbedded: false } }));
  await page.goto(`${url}#/profiles?store=0`);
  await page.getByText('saved for each busy minute').waitFor();
  await page.route('**/api/flame?*', (route) => route.fulfill({ json: { ...served, root } }));
  await page.reload();
  const pinned = page.waitForRequest(`**/api/flame?*until=${untilMs}`);
  await button(page, 'main').click();
  await pinned;
  assert.ok(page.url().includes(`until=${encodeURIComponent(new Date(untilMs).toJSON())}`));
});

pageTest('a completed job is listed and found with its result, and a job shows its options', async (page) => {
  const queue = db.queue('a  b ', { keepCompletedMs: 600_000 });
  const id = await queue.enqueue('first');
  await (await queue.take())?.ack({ result: `${'x'.repeat(300)}end` });
  await page.goto(`${url}#/queues`);
  await link(page, '"a b "').click();
  const heading = page.getByRole('heading', { name: 'Jobs of "' });
  assert.equal(await heading.innerText(), 'Jobs of "a  b " in the app shop');
  await page.getByRole('radio', { name: 'Completed', exact: true }).click();
  await link(page, 'Show all').click();
  await page.getByText('xend"').waitFor();
  assert.equal(await page.getByLabel('Job ID').inputValue(), id);
  assert.equal(await rowsOf(page, 'Jobs').getByRole('button').count(), 0);
  await enter(page, 'Job ID', await queue.enqueue('second', { group: ' g', priority: 3, dedupeKey: 'k' }));
  for (const text of ['group: " g"', 'priority: 3', 'dedupeKey: "k"']) await page.getByText(text).waitFor();
});

pageTest('an unchanged search queries again, and a missing table appears soon after its creation', async (page) => {
  await page.clock.install();
  await page.goto(`${url}#/tables?table=shop/late`);
  await page.getByText('The table shop/late does not exist.').waitFor();
  await page.clock.pauseAt(Date.now() + 5000);
  const table = await db.table({ name: 'late', columns: { id: 'int' }, primaryKey: 'id' });
  // The page's clock advances by less than the usual interval of 30 s.
  for (let i = 0; i < 20 && !(await page.getByText('No rows.').isVisible()); i++) {
    await page.clock.runFor(1000);
    await api('overview');
  }
  await page.getByText('No rows.').waitFor();
  await table.insert({ id: 1 });
  await button(page, 'Find').click();
  await hasRows(rowsOf(page, 'Rows of shop/late'), 1);
  await page.clock.resume();
  await page.goto(`${url}#/entries?app=shop&prefix=["late"]`);
  await page.getByText('No entries have this key or prefix.').waitFor();
  await page.clock.pauseAt(Date.now() + 600_000);
  await button(page, 'Go').click();
  await db.set(['late', 1], 1);
  await button(page, 'Go').click();
  await hasRows(rowsOf(page, 'Entries'), 1);
});

pageTest(
  'no entry is created in an app that open rejects, and the first of an app needs a confirmation',
  async (page) => {
    assert.equal((await api('entries/entry?app=shop&key="a/b":["x"]', { version: '', value: '1' })).status, 400);
    const layout = new Layout('a/b');
    await db.client.transaction((txn) => txn.put(layout.data.key(['old']), encodeValue(7)));
    await page.goto(`${url}#/entries?app=a/b&key=["old"]`);
    assert.equal(await editor(page).inputValue(), '7');
    await page.goto(`${url}#/entries?app=a/b&key=["x"]`);
    await page.getByText('no application can open the app "a/b"').waitFor();
    assert.equal(await button(page, 'Save').count(), 0);
    await enter(page, 'Key or prefix', '"": ["x"]');
    await page.getByText('must not be empty').waitFor();
    const questions: string[] = [];
    page.on('dialog', (dialog) => void (questions.push(dialog.message()) === 1 ? dialog.dismiss() : dialog.accept()));
    for (const key of ['["x"]', '["y"]']) {
      await enter(page, 'Key or prefix', `"  shop": ${key}`);
      await link(page, `Create the entry ${key}`).click();
      await editor(page).fill('1');
      if (questions.length === 0) await button(page, 'Save').click();
      await button(page, 'Save').click();
      await page.getByText('Saved.').waitFor();
    }
    assert.deepEqual(questions, Array(2).fill('The app "  shop" has no entries. Create its first entry?'));
    assert.equal(await page.locator('option:checked').evaluate((option) => option.label), '"\u00a0 shop"');
  },
);

pageTest('unsaved changes are dropped only after a confirmation', async (page) => {
  await page.goto(`${url}#/entries?app=shop&prefix=["users"]`);
  await link(page, '["users", 1]').click();
  await editor(page).fill('"draft"');
  const address = page.url();
  for (const leave of [
    () => link(page, '["users", 2]').click(),
    () => link(page, 'Tables').click(),
    () => page.getByLabel('App', { exact: true }).selectOption('blog'),
    () => page.evaluate('history.back()'),
    () => page.evaluate('void setTimeout(() => location.reload())'),
  ]) {
    await Promise.all([page.waitForEvent('dialog').then((dialog) => dialog.dismiss()), leave()]);
    assert.deepEqual([await editor(page).inputValue(), await page.evaluate('location.href')], ['"draft"', address]);
    assert.equal(await page.getByLabel('App', { exact: true }).inputValue(), 'shop');
  }
  // The editor stays open on the next page of the list, so there is no question.
  await link(page, 'Next page').click();
  await hasRows(rowsOf(page, 'Entries'), 10);
  page.once('dialog', (dialog) => void dialog.accept());
  await button(page, 'Close').click();
  await editor(page).waitFor({ state: 'detached' });
});

pageTest('the label of a key is not taken as a key', async (page) => {
  await page.goto(`${url}#/keys?mode=txn&from=74`);
  for (const label of ['table shop/orders row 5', '"shop": ["users", 1]', 'table shop/a b index 1 ("x")']) {
    await enter(page, 'Go to key', label);
    await page.getByText(label.startsWith('table') ? "label of a table's key" : "label of an app's key").waitFor();
    assert.doesNotMatch(page.url(), /key=/);
  }
  await enter(page, 'Go to key', 'table of contents');
  await page.getByText('Key not found').waitFor();
});

pageTest(
  'a date is found in both notations but not with a time, and the order applies the typed filter',
  async (page) => {
    const table = await db.table({ name: 'days', columns: { day: 'date' }, primaryKey: 'day' });
    await table.insert([{ day: '2030-01-30' }, { day: '2030-01-31' }]);
    const rows = rowsOf(page, 'Rows of shop/days');
    await page.goto(`${url}#/tables?table=shop/days`);
    await hasRows(rows, 2);
    await page.getByLabel('day', { exact: true }).fill('PlainDate(2030-01-31)');
    await page.getByRole('radio', { name: 'Descending' }).click();
    await page.waitForURL(/PlainDate/);
    await hasRows(rows, 1);
    await enter(page, 'day', 'PlainDate(2030-01-31T23:00:00)');
    await page.getByText('is not valid; write it as in PlainDate(2030-01-31)').waitFor();
    await enter(page, 'day', '2030-01-30');
    await rows.getByText('2030-01-30').waitFor();
  },
);

pageTest('a notice leaves the database healthy, and a warning does not', async (page) => {
  const overview = (await (await api('overview')).json()) as Overview;
  for (const level of ['info', 'warn']) {
    const problems = [{ level, what: `A problem of the level ${level}.`, todo: '' }];
    await page.route('**/api/overview', (route) => route.fulfill({ json: { ...overview, problems } }));
    await page.goto(url);
    await page.getByText(`the level ${level}`).waitFor();
    assert.equal(await page.getByText('The database is healthy.').count(), level === 'info' ? 1 : 0);
  }
});
