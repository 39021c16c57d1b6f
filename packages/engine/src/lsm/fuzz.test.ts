import { it } from 'node:test';
import { fuzz } from './decoders.fuzz.ts';

it('fuzz: malformed SST files, blob files, manifests and logs, with fixed seeds', async () => {
  await fuzz(1, 300);
});
