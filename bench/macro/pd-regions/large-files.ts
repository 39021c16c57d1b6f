/**
 * `node large-files.ts DATA_DIR...` gives new PD members the region file that they would have in the cluster of row
 * `large`. Learning a million new regions from heartbeats would take three members a minute on two cores.
 */
import { cpSync } from 'node:fs';
import { silentLogger } from '@tessera/base';
import { createNodeEnv } from '@tessera/env/node';
import { placeRegions } from './large-layout.ts';

const [first = '', ...others] = process.argv.slice(2).map((dataDir) => `${dataDir}/region-meta`);
await placeRegions().save(createNodeEnv({ log: silentLogger }), first);
for (const other of others) cpSync(first, other, { recursive: true });
