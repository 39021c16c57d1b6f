/**
 * Sends generated requests (`variations.ts`) to a real TiKV and compares its responses with Tessera's:
 *
 *   node tests/contract/coprocessor/differential.ts PD_PORT [--count N] [--seed N] [--only AREA] [--record FILE]
 *
 * The cluster must run on the loopback interface with one store and API V1. It must be disposable, because the recorded
 * tables are written to it. `--record` saves the requests and responses in the format of the recordings.
 */
import { appendFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { must, Prng, silentLogger } from '@tessera/base';
import { encodeBytes } from '@tessera/codec';
import { createNodeEnv } from '@tessera/env/node';
import { GrpcClient } from '@tessera/grpc';
import { Op } from '@tessera/proto/kvrpcpb';
import { PD } from '@tessera/proto/pdpb';
import { Tikv } from '@tessera/proto/tikvpb';
import {
  answerOf,
  differenceOf,
  rangesOf,
  readPairs,
  readRecordings,
  readTables,
  recordedAnswer,
} from './recordings.ts';
import { Variations } from './variations.ts';

const [WRITE_TS, COMMIT_TS, READ_TS] = [10n, 11n, 12n];
const SHOWN_MAX = 8;

const text = { type: 'string' } as const;
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { count: text, seed: text, only: text, record: text },
});
const env = createNodeEnv({ log: silentLogger });
const bytes = (base64: string): Uint8Array => new Uint8Array(Buffer.from(base64, 'base64'));
const mutations = readPairs().map(({ key, value }) => ({ op: Op.Put, key: bytes(key), value: bytes(value) }));
const primaryLock = must(mutations[0], 'the tables have rows').key;

const pd = new GrpcClient({ ...env, host: '127.0.0.1', port: Number(positionals[0]) });
const header = { clusterId: (await pd.unary(PD.GetMembers, {})).header?.clusterId ?? 0n };
const { region, leader } = await pd.unary(PD.GetRegion, { header, regionKey: encodeBytes(primaryLock) });
const { store } = await pd.unary(PD.GetStore, { header, storeId: leader?.storeId ?? 0 });
pd.close();
const context = { regionId: region?.id ?? 0, regionEpoch: region?.regionEpoch, peer: leader };
const tikv = new GrpcClient({ ...env, host: '127.0.0.1', port: Number(store?.address.split(':').at(-1)) });
if ((await tikv.unary(Tikv.KvGet, { context, key: primaryLock, version: READ_TS })).notFound) {
  await tikv.unary(Tikv.KvPrewrite, { context, mutations, primaryLock, startVersion: WRITE_TS, lockTtl: 60_000 });
  const keys = mutations.map(({ key }) => key);
  await tikv.unary(Tikv.KvCommit, { context, keys, startVersion: WRITE_TS, commitVersion: COMMIT_TS });
}

const rows = readTables();
const seed = Number(values.seed ?? 1);
const count = Number(values.count ?? 200);
for (const [area, generate] of Object.entries(new Variations(readRecordings(), new Prng(seed)).areas)) {
  if (!area.includes(values.only ?? '')) continue;
  let different = 0;
  for (let i = 0; i < count; i++) {
    const variation = { name: `${area}/${seed}/${i}`, ...generate() };
    const { data, otherError, regionError } = await tikv
      .unary(Tikv.Coprocessor, {
        context,
        tp: variation.tp,
        data: bytes(variation.data),
        startTs: READ_TS,
        ranges: rangesOf(variation),
        pagingSize: Number(variation.request?.['paging_size'] ?? 0),
      })
      .catch((cause: unknown) => {
        throw new Error(`TiKV did not respond to ${variation.text}`, { cause });
      });
    if (regionError !== undefined) throw new Error(`TiKV rejected the request: ${regionError.message}`);
    const answer = otherError === '' ? recordedAnswer(variation.tp, data) : { other_error: otherError };
    const recording = { ...variation, answer, file: area };
    if (values.record !== undefined) appendFileSync(values.record, `${JSON.stringify({ ...variation, answer })}\n`);
    const difference = differenceOf(recording, answerOf(recording, rows));
    if (difference !== undefined && different++ < SHOWN_MAX)
      console.log(`${variation.name}: ${variation.text}\n  ${difference}`);
  }
  console.log(`${area}: ${different} of ${count} responses differ`);
  if (different > 0) process.exitCode = 1;
}
tikv.close();
