/**
 * `npm run build` writes the published package to `dist/`: JavaScript for every supported Node.js, and declarations.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../house.ts';
import { bundle } from './bundle.ts';
import { buildDeclarations, ENTRY_POINTS } from './declarations.ts';

const OUT = join(ROOT, 'dist');
/** This lowers only syntax, such as `using`, so that an older Node.js can parse the files and name the required version. */
const TARGET = 'node22';

rmSync(OUT, { recursive: true, force: true });
await bundle({
  outDir: OUT,
  faces: ENTRY_POINTS,
  // Native addons and optional packages stay external. Everything else is bundled, because we need little of most
  // libraries: a store needs 150 KB of prom-client's 5 MB.
  external: ['@node-rs/crc32', 'lmdb', 'abstract-level'],
  target: TARGET,
});
buildDeclarations(OUT);
