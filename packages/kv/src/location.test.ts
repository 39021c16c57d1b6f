import assert from 'node:assert/strict';
import { posix, win32 } from 'node:path';
import { test } from 'node:test';
import { openEmbedded } from '@tessera/embedded';
import { createMemoryEnv } from '@tessera/env/memory';
import { parseLocation } from './location.ts';

const URLS = ['tessera://pd', 'tessera://u:secret@pd:1', 'tikv://a:1,[::1]:2?app=shop', 'https://10.0.0.1:2379'];
const DAMAGES: readonly ((url: string) => string)[] = [
  (url) => `"${url}"`,
  (url) => `'${url}'`,
  (url) => `<${url}>`,
  (url) => ` ${url}`,
  (url) => `\uFEFF${url}`,
  (url) => `DATABASE_URL=${url}`,
  (url) => url.replace('//', ''),
  (url) => url.replace('://', '//'),
  (url) => posix.join(url),
  (url) => posix.resolve('/srv/app', url),
  (url) => win32.resolve('C:\\app', url),
];
const PARAMETERS = [
  './dir?app=x',
  'dir?keyspace=k',
  '/srv/db/?ap=x&y',
  ':memory:?app=x',
  'file:///db?app=x',
  'pd:1?app=a',
];
const OTHERS = ['pd:2379', 'a:1,b:2', '10.0.0.1', '//pd:2379', 'data\r', '"data"', '$URL', 'undefined'];

test('locations: a damaged URL never becomes a directory, and the error hides its password', async () => {
  const env = createMemoryEnv({ seed: 1 });
  const isRefusal = ({ code, message }: Error & { code: string }): boolean =>
    code === 'Client:InvalidArgument' && !message.includes('secret');
  for (const text of [...URLS.flatMap((url) => DAMAGES.map((damage) => damage(url))), ...OTHERS, ...PARAMETERS]) {
    assert.throws(() => parseLocation(text), isRefusal, text);
    await assert.rejects(openEmbedded(text, { env }), isRefusal, text);
  }
  for (const text of [...URLS, ':memory:']) await assert.rejects(openEmbedded(text, { env }), isRefusal, text);
  for (const text of ['tessera://pd:2379\n', 'tessera://pd:2379"', 'tessera://a:1, b:2', 'tessera://pd?app=shop '])
    assert.throws(() => parseLocation(text), isRefusal, text);
});

test('locations: ordinary directories are accepted, and so is any name without parameters after ./', () => {
  const paths = [
    'data',
    'why?',
    'my data/db',
    '/var/db/10:30:00',
    'C:\\data',
    'c:/data',
    '\\\\host\\share',
    "/home/James'",
  ];
  for (const path of [...paths, ...OTHERS.map((text) => `./${text}`)])
    assert.deepEqual(parseLocation(path), { kind: 'directory', path });
});
