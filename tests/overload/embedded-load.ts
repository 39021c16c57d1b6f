/**
 * The application of an embedded load: `embedded-load.ts PACKAGE DIRECTORY SEED LOAD LIMIT`. It runs the clients in the process
 * of the database, checks every key before and after reopening it, and prints its counts and its peak memory as JSON.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Prng } from '@tessera/base';
import type * as kv from '@tessera/kv';
import { type Load, TIMEOUT_MS } from './load.ts';
import { Workload } from './workload.ts';

const [root = '', directory = '', seed = '', json = '', limit = ''] = process.argv.slice(2);
const load = JSON.parse(json) as Load;
const { open } = (await import(pathToFileURL(join(root, 'dist/kv.js')).href)) as typeof kv;
const storeConfig = { 'rocksdb.titan.enabled': load.hasBlobFiles, 'memory-usage-limit': Number(limit) };
const options = { storeConfig, timeoutMs: TIMEOUT_MS, exclusive: Number(seed) % 2 === 0 };

let database = await open(directory, options);
const workload = new Workload(load, new Prng(Number(seed)), undefined);
console.log('the load starts');
const endMs = performance.now() + load.seconds * 1000;
await Promise.all(
  Array.from({ length: load.clients }, async (_, number) => {
    while (performance.now() < endMs) await workload.step(database.client, number, database);
  }),
);
await workload.verify(database.client, database);
await database.close();
database = await open(directory, options);
await workload.verify(database.client, database);
await database.close();
const peakBytes = Number(/VmHWM:\s+(\d+)/.exec(readFileSync('/proc/self/status', 'utf8'))?.[1]) * 1024;
console.log(JSON.stringify({ peakBytes, counts: [...workload.counts] }));
