/**
 * `npm run docs:pictures`: takes the screenshots for docs/operations/console.md in Chromium, using a synthetic cluster
 * with six hours of history, and an embedded database for the entries.
 */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { toHex, utf8 } from '@tessera/base';
import { VERSION } from '@tessera/base/version';
import { LATENCY_BOUNDS, type LoadReport } from '@tessera/codec/store-report';
import { open } from '@tessera/kv';
import { chromiumPath, openBrowser } from '../../tests/support/browser.ts';
import { MadeCluster } from '../../tests/support/made-cluster.ts';
import { ROOT } from '../house.ts';

const SIZE = { width: 1200, height: 940 };
const TABLES = ['cart', 'event', 'order', 'price', 'user'];
const REGIONS_OF_TABLE = 40;
const borders = TABLES.flatMap((table) =>
  Array.from({ length: REGIONS_OF_TABLE }, (_, i) => `${table}/${String(i * 25).padStart(3, '0')}`),
);

/** Models a daily cycle of orders, an append-only log, a batch job over all prices, and one frequently read user. */
function traffic(region: number, minutesAgo: number): { readBytes: number; writtenBytes: number } {
  const table = TABLES[Math.floor((region - 1) / REGIONS_OF_TABLE)] ?? '';
  const place = (region - 1) % REGIONS_OF_TABLE;
  const wave = 1 + Math.sin(minutesAgo / 60);
  const noise = 1 + ((region * 7919 + minutesAgo * 104_729) % 100) / 100;
  const written: Readonly<Record<string, number>> = {
    order: 40_000 * wave,
    cart: 15_000 * wave,
    event: place === Math.floor((360 - minutesAgo) / 9) ? 30_000_000 : 500,
    price: minutesAgo > 120 && minutesAgo < 180 && Math.abs(place - (180 - minutesAgo) / 1.5) < 2 ? 9_000_000 : 800,
    user: 2000,
  };
  return {
    readBytes: (table === 'user' && place === 17 ? 20_000_000 : 60_000) * wave * noise,
    writtenBytes: (written[table] ?? 0) * noise,
  };
}

/** Models a steady load, and a batch job on store 3 that ran for ten minutes. */
function load(storeId: number, minutesAgo: number): LoadReport {
  const isBatch = storeId === 3 && minutesAgo > 18 && minutesAgo < 28;
  const noise = 1 + 0.08 * Math.sin(storeId * 31 + minutesAgo ** 2 * 97);
  const requests = (30_000 + 4000 * Math.sin(minutesAgo / 9) + storeId * 2000 + (isBatch ? 45_000 : 0)) * noise;
  const weights = LATENCY_BOUNDS.map((_, bucket) => Math.exp(-((bucket - (isBatch ? 6 : 4) * noise) ** 2) / 3));
  const weight = weights.reduce((sum, one) => sum + one, 0);
  return {
    intervalMs: 10_000,
    requests,
    regionErrors: isBatch && minutesAgo > 26 ? 90 * noise : 0,
    conflicts: (isBatch ? 160 : 8) * noise ** 4,
    failures: 0,
    latencies: weights.map((one) => (requests * one) / weight),
    cpuMs: requests / 11,
    memoryBytes: (1.4 - minutesAgo / 600 + (isBatch ? 0.5 : 0)) * 2 ** 30,
    disk: undefined,
    release: VERSION,
    isEmbedded: false,
  };
}

/** Sampled keys: most belong to the frequently read user. */
const noted = Array.from({ length: 300 }, (_, i) => {
  const key =
    i % 10 < 7
      ? `user/${425 + (i % 3)}`
      : `${TABLES[Math.floor(i / 10) % TABLES.length]}/${String((i * 379) % 1000).padStart(3, '0')}`;
  return { key: toHex(utf8(key)), regionId: 178, reads: true };
});

const path = chromiumPath();
if (path === undefined) throw new Error('Chromium was not found: add it to the PATH or set TESSERA_CHROMIUM');
const directory = join(ROOT, 'docs/images');
mkdirSync(directory, { recursive: true });
await using cluster = await MadeCluster.start({
  stores: 4,
  borders,
  minutes: 362,
  load,
  traffic: (region, minutesAgo) => {
    const { readBytes, writtenBytes } = traffic(region, minutesAgo);
    return { readBytes: Math.round(readBytes), writtenBytes: Math.round(writtenBytes) };
  },
  status: (storeId, target) => {
    if (target !== '/busy-keys') return { status: 404 };
    return { status: 200, body: JSON.stringify({ requestsPerSecond: 16, samples: storeId === 3 ? noted : [] }) };
  },
});
await using browser = await openBrowser(path);
for (const [name, page, colorScheme] of [
  ['overview', '', 'light'],
  ['heat', 'heat', 'dark'],
] as const) {
  const tab = await browser.newPage({ viewport: SIZE, colorScheme });
  await tab.goto(`${cluster.url}/dashboard/#/${page}`);
  await tab.locator('canvas').first().waitFor();
  if (page === 'heat') await tab.getByText('Hot keys in the last minute').waitFor();
  await tab.getByText('Loading…').first().waitFor({ state: 'detached' });
  // Charts are drawn in an effect, which follows the next frame.
  await tab.waitForTimeout(500);
  await tab.screenshot({ path: join(directory, `console-${name}.png`), fullPage: page === '' });
}

let url = '';
await using db = await open(':memory:', {
  app: 'shop',
  console: { port: 0, onListening: (address) => (url = address) },
});
for (const [i, name] of ['Ada', 'Grace', 'Edsger', 'Barbara', 'Donald'].entries()) {
  const since = new Date(Date.UTC(2026, i, 12, 9, 30));
  await db.set(['users', i + 1], { name, since, points: BigInt(1200 * (i + 1)), roles: new Set(['customer']) });
}
const body = JSON.stringify({ 'dashboard.allow-writes': true });
await fetch(new URL('api/settings', url), { method: 'POST', headers: { 'x-tessera-console': '1' }, body });
const entries = await browser.newPage({ viewport: { width: 1360, height: 620 } });
await entries.goto(`${url}#/entries?prefix=["users"]`);
await entries.getByRole('link', { name: '["users", 2]' }).click();
await entries.getByRole('button', { name: 'Save' }).waitFor();
await entries.screenshot({ path: join(directory, 'console-entries.png') });
