/**
 * Sends generated requests (`variations.ts`, `edge-variations.ts`) to a real TiKV and compares its responses with Tessera's:
 *
 *   node tests/contract/coprocessor/differential.ts PD_PORT [--count N] [--seed N] [--only AREA] [--record FILE]
 *
 * The cluster must run on the loopback interface with one store and API V1. It must be disposable, because the recorded
 * tables are written to it, and something must restart TiKV when a plan crashes it.
 * `--record` saves the requests for them and the responses in the format of the recordings.
 */

import { appendFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { must, Prng, silentLogger, utf8 } from '@tessera/base';
import { encodeBytes } from '@tessera/codec';
import { type MemoryRow, MemoryRows } from '@tessera/coprocessor';
import { createNodeEnv } from '@tessera/env/node';
import { GrpcClient } from '@tessera/grpc';
import { type ContextInit, Op } from '@tessera/proto/kvrpcpb';
import { PD } from '@tessera/proto/pdpb';
import { Tikv } from '@tessera/proto/tikvpb';
import { eventually } from '../../support/eventually.ts';
import { type EdgeVariation, edgeVariation } from './edge-variations.ts';
import {
  answerOf,
  DAG,
  differenceOf,
  isOfPackage,
  type RecordedAnswer,
  type Recording,
  rangesOf,
  readPairs,
  readRecordings,
  recordedAnswer,
} from './recordings.ts';
import { type Variation, Variations } from './variations.ts';

const [WRITE_TS, COMMIT_TS, READ_TS] = [10n, 11n, 12n];
const SHOWN_MAX = 8;
const RESTART_MS = 60_000;

const fails = (answer: RecordedAnswer | undefined): boolean => answer?.data === undefined || answer.error !== undefined;

const text = { type: 'string' } as const;
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { count: text, seed: text, only: text, record: text },
});
const env = createNodeEnv({ log: silentLogger });
const bytes = (base64: string): Uint8Array => new Uint8Array(Buffer.from(base64, 'base64'));

/** Returns the address of the store, and the context of the region that has all tables. */
async function locate(): Promise<{ port: number; context: ContextInit }> {
  const pd = new GrpcClient({ ...env, host: '127.0.0.1', port: Number(positionals[0]) });
  const header = { clusterId: (await pd.unary(PD.GetMembers, {})).header?.clusterId ?? 0n };
  const { region, leader } = await pd.unary(PD.GetRegion, { header, regionKey: encodeBytes(utf8('t')) });
  const { store } = await pd.unary(PD.GetStore, { header, storeId: leader?.storeId ?? 0 });
  pd.close();
  const context = { regionId: region?.id ?? 0, regionEpoch: region?.regionEpoch, peer: leader };
  return { port: Number(store?.address.split(':').at(-1)), context };
}

const { port, context } = await locate();
const tikv = new GrpcClient({ ...env, host: '127.0.0.1', port });

async function write(pairs: readonly MemoryRow[]): Promise<MemoryRows> {
  const primaryLock = must(pairs[0], 'a table has rows').key;
  if ((await tikv.unary(Tikv.KvGet, { context, key: primaryLock, version: READ_TS })).notFound) {
    const mutations = pairs.map(({ key, value }) => ({ op: Op.Put, key, value }));
    await tikv.unary(Tikv.KvPrewrite, { context, mutations, primaryLock, startVersion: WRITE_TS, lockTtl: 60_000 });
    const keys = pairs.map(({ key }) => key);
    await tikv.unary(Tikv.KvCommit, { context, keys, startVersion: WRITE_TS, commitVersion: COMMIT_TS });
  }
  return new MemoryRows(pairs);
}

/** Returns TiKV's response, or undefined if it lacks a function of the plan or crashes. The caller must restart it. */
async function ask(variation: Variation): Promise<RecordedAnswer | undefined> {
  const request = {
    context,
    tp: variation.tp,
    data: bytes(variation.data),
    startTs: READ_TS,
    ranges: rangesOf(variation),
    pagingSize: Number(variation.request?.['paging_size'] ?? 0),
  };
  const response = await tikv.unary(Tikv.Coprocessor, request).catch(() => undefined);
  if (response === undefined) {
    console.log(`TiKV crashed at ${variation.name}: ${variation.text}`);
    await untilServing();
    return undefined;
  }
  const { data, otherError, regionError } = response;
  if (regionError !== undefined) throw new Error(`TiKV rejected the request: ${regionError.message}`);
  if (otherError.includes('is not supported in batch mode')) return undefined;
  return otherError === '' ? recordedAnswer(variation.tp, data) : { other_error: otherError };
}

async function untilServing(): Promise<void> {
  const isServing = async () => (await tikv.unary(Tikv.KvGet, { context, key: utf8('t'), version: READ_TS })).notFound;
  await eventually(isServing, { what: 'TiKV has restarted', timeoutMs: RESTART_MS });
}

const recordedRows = await write(readPairs().map(({ key, value }) => ({ key: bytes(key), value: bytes(value) })));
// Versions of TiKV differ, so only those recorded plans are varied for which this one agrees. TiKV 8.5 crashes at SUM_INT.
const agreed: Recording[] = [];
for (const one of readRecordings().filter((one) => isOfPackage(one) && !/^wrong|SumInt/.test(one.name + one.text))) {
  const answer = await ask(one);
  if (answer !== undefined && differenceOf({ ...one, answer }, answerOf(one, recordedRows)) === undefined)
    agreed.push(one);
}
console.log(`${agreed.length} recorded requests have the same responses`);

const seed = Number(values.seed ?? 1);
const count = Number(values.count ?? 200);
let edgeSeed = seed * 1_000_000;
const areas: Record<string, () => Omit<Variation, 'name'> & Partial<EdgeVariation>> = {
  ...new Variations(agreed, new Prng(seed)).areas,
  functions: () => {
    for (;;) {
      const variation = edgeVariation(edgeSeed++);
      if (variation !== undefined) return variation;
    }
  },
};
for (const [area, generate] of Object.entries(areas)) {
  if (!area.includes(values.only ?? '')) continue;
  let [different, compared] = [0, 0];
  for (let i = 0; i < count; i++) {
    const { rows: ownRows, ...variation } = { name: `${area}/${seed}/${i}`, ...generate() };
    const rows = ownRows === undefined ? recordedRows : await write(ownRows);
    const answer = await ask(variation);
    if (answer === undefined) continue;
    compared++;
    const recording = { ...variation, answer, file: area };
    if (values.record !== undefined && ownRows === undefined)
      appendFileSync(values.record, `${JSON.stringify({ ...variation, answer })}\n`);
    const given = answerOf(recording, rows);
    // Many errors for values at the edges have other details.
    if (ownRows !== undefined && fails(answer) && fails(given.data && recordedAnswer(DAG, given.data))) continue;
    // In a time zone east of UTC, only TiKV rejects an index entry with this local time.
    if (answer.error?.text.includes('1970-01-01 00:00:01') === true) continue;
    const difference = differenceOf(recording, given);
    if (difference !== undefined && different++ < SHOWN_MAX)
      console.log(`${variation.name}: ${variation.text}\n  ${difference}`);
  }
  console.log(`${area}: ${different} of ${compared} responses differ`);
  if (different > 0 || compared < count / 2) process.exitCode = 1;
}
tikv.close();
