// Visits at the start, and again for each input.
import { visit } from './db.mjs';

console.log(await visit());
process.stdin.on('data', async () => console.log(await visit()));
