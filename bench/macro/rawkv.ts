/**
 * `npm run bench -- rawkv [ROW...]`: end-to-end raw gets and puts compared with etcd, on one node and on three (`-3`).
 * Row names such as `get-64`, `put-64-3`, `put-256-3-1k` and `get-64-3-batch` give the operations in flight, the node
 * count and the value size (100 bytes, or 1 KiB with `-1k`). `-batch` and `-1k-batch` use BatchCommands; etcd has no
 * equivalent, so its calls stay unary.
 *
 * Each server is a separate process. Another process loads the clusters alternately through the same client, with
 * 20,000 keys and four connections to the leader. CPU time covers all processes of a cluster, including PD. All writes
 * are synced before they are acknowledged, and all reads are linearizable.
 */
import type { Row } from '../harness/row.ts';
import { type Match, measure, peerKind, type Shape, withContenders } from './kv-load/contenders.ts';

const CONNECTIONS = 4;
const SUFFIXES = ['', '-batch', '-1k', '-1k-batch'] as const;
type Suffix = (typeof SUFFIXES)[number];

function match(verb: 'get' | 'put', inFlight: number, nodes: number, suffix: Suffix): Match {
  const shape: Shape = {
    connections: CONNECTIONS,
    inFlight: inFlight / CONNECTIONS,
    valueBytes: suffix.startsWith('-1k') ? 1024 : 100,
  };
  return {
    name: `${verb}-${inFlight}${nodes === 1 ? '' : `-${nodes}`}${suffix}`,
    ours: suffix.endsWith('-batch') ? `tikv-${verb}-batch` : `tikv-${verb}`,
    peer: `etcd-${verb}`,
    shape,
  };
}

const ONE: readonly Match[] = [
  match('get', 64, 1, ''),
  match('get', 64, 1, '-batch'),
  match('put', 64, 1, ''),
  match('put', 64, 1, '-batch'),
];
/** Grouped by value size, because the keys must be rewritten for each size. */
export const THREE: readonly Match[] = SUFFIXES.flatMap((suffix) =>
  [64, 256].flatMap((inFlight) => [match('put', inFlight, 3, suffix), match('get', inFlight, 3, suffix)]),
);

export async function run(wanted: readonly string[]): Promise<Row[]> {
  const isWanted = ({ name }: Match): boolean => wanted.length === 0 || wanted.includes(name);
  return [...(await compare(1, ONE.filter(isWanted))), ...(await compare(3, THREE.filter(isWanted)))];
}

async function compare(nodes: number, matches: readonly Match[]): Promise<Row[]> {
  if (matches.length === 0) return [];
  return withContenders(nodes, async (loader, ours, peer) => {
    const rows: Row[] = [];
    let filled = 0;
    for (const one of matches) {
      if (filled !== one.shape.valueBytes) {
        await loader.fill(ours, 'tikv-put', one.shape);
        await loader.fill(peer, peerKind(peer, 'tikv-put', 'etcd-put'), one.shape);
        filled = one.shape.valueBytes;
      }
      rows.push(await measure(one, loader, ours, peer));
    }
    return rows;
  });
}
