import { test } from 'node:test';
import { fuzz } from './decoders.fuzz.ts';

test('fuzz: corrupt segments, with a fixed seed', async () => {
  await fuzz(1, 300);
});
