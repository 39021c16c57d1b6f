/**
 * `npm run bench -- txn [ROW...]`: transactions on three stores, compared with etcd's Txn (compare, then put) on three
 * nodes. Rows, with 64 and 256 in flight:
 *
 *   get-64-3                   a point get of the latest version            against a linearizable Range
 *   1pc-64-3                   one key, one phase                           against a Txn of one key
 *   2pc-64-3                   two keys, prewrite and commit                against a Txn of two keys
 *   async-64-3                 two keys, async commit                       against a Txn of two keys
 *   pessimistic-64-3           in-memory lock, prewrite, commit             against a Txn of one key
 *   pessimistic-64-3-written   the same with locks replicated by Raft       against a Txn of one key
 *   pessimistic-64-3-locks     the two lock modes: CPU time per transaction, latency of the lock request only
 *
 * The last three are measured together, in alternating windows on one cluster; `pessimistic-64-3` selects all of them.
 * `1pc-1-3` and `1pc-8-3` have too few writers to queue. Timestamps come from PD, whose CPU time is included. Values
 * are 100 bytes, and everything else is as in `rawkv`.
 */
import type { Row } from '../harness/row.ts';
import { type Match, measure, measureLocks, peerKind, withContenders } from './kv-load/contenders.ts';
import type { Kind } from './kv-load/load.ts';

const CONNECTIONS = 4;
const VALUE_BYTES = 100;

const KINDS = {
  get: ['txn-get', 'etcd-get'],
  '1pc': ['txn-1pc', 'etcd-txn'],
  '2pc': ['txn-2pc', 'etcd-txn-2'],
  async: ['txn-async', 'etcd-txn-2'],
  pessimistic: ['txn-pessimistic', 'etcd-txn'],
} as const satisfies Record<string, readonly [ours: Kind, peer: Kind]>;
type Name = keyof typeof KINDS;

function match(name: Name, inFlight: number): Match {
  const [ours, peer] = KINDS[name];
  const connections = Math.min(CONNECTIONS, inFlight);
  const shape = { connections, inFlight: inFlight / connections, valueBytes: VALUE_BYTES };
  return { name: `${name}-${inFlight}-3`, ours, peer, shape };
}

const MATCHES: readonly Match[] = [
  ...[64, 256].flatMap((inFlight) => (Object.keys(KINDS) as Name[]).map((name) => match(name, inFlight))),
  match('1pc', 1),
  match('1pc', 8),
];

export async function run(wanted: readonly string[]): Promise<Row[]> {
  const matches = MATCHES.filter(({ name }) => wanted.length === 0 || wanted.includes(name));
  const [first] = matches;
  if (first === undefined) return [];
  return withContenders(3, async (loader, ours, peer) => {
    await loader.fill(ours, 'txn-1pc', first.shape);
    await loader.fill(peer, peerKind(peer, 'txn-1pc', 'etcd-txn-2'), first.shape);
    const rows: Row[] = [];
    for (const one of matches) {
      if (one.ours === 'txn-pessimistic') rows.push(...(await measureLocks(one, loader, ours, peer)));
      else rows.push(await measure(one, loader, ours, peer));
    }
    return rows;
  });
}
