/** Compares Tessera's PD with the lines that TiKV's PD has produced, and lists the differences that are intended. */
import { join } from 'node:path';
import { Trio } from '@tessera/pd/testing';
import { type Members, runCalls } from './calls.ts';

export const RECORDED = join(import.meta.dirname, 'recorded');

interface Explanation {
  readonly reason: string;
  /** Rewrites a line of either PD, so that the two become equal. */
  rewrite(line: string): string;
}

const EXPLANATIONS: readonly Explanation[] = [
  {
    reason: "TiKV's meta storage returns keys without their revisions, versions and leases, except in a watch.",
    rewrite: (line) => (/^\d+ meta /.test(line) ? line.replace(/\(@\S+ @\S+ v\d+ l\d\)/g, '') : line),
  },
  {
    reason: "TiKV's meta storage ignores the end of a range in Delete. Clients of earlier releases rely on ours.",
    rewrite: (line) => line.replace(/(meta delete a range: )[01] deleted/, '$1done'),
  },
  {
    reason: "TiKV's meta storage turns etcd's errors into the header error UNKNOWN. Ours keeps their kind.",
    rewrite: (line) => line.replace(/^(\d+ meta .*: )(header error [12]|status (5|11) \(etcdserver.*)$/, '$1failed'),
  },
];

function explained(line: string): string {
  return EXPLANATIONS.reduce((text, { rewrite }) => rewrite(text), line);
}

/** Runs the seed on three members in memory. Returns the first unexplained difference, if there is one. */
export async function differenceFrom(real: readonly string[], seed: number): Promise<string | undefined> {
  const trio = new Trio();
  await trio.start();
  const members: Members = {
    client: (member) => trio.client(member),
    leader: async () => {
      await trio.pass(500);
      return await trio.leader(0);
    },
    transferLeader: async (to) => void (await trio.http(0, `/leader/transfer/${Trio.names[to]}`, 'POST')),
    restart: async () => {
      for (const member of [0, 1, 2]) trio.kill(member);
      await trio.start();
    },
    during: (promise) => trio.during(promise),
  };
  try {
    const own = await runCalls(members, seed);
    const at = [...own, ''].findIndex((line, i) => explained(line) !== explained(real[i] ?? ''));
    return at < 0 ? undefined : `seed ${seed}\n  TiKV:    ${real[at]}\n  Tessera: ${own[at]}`;
  } finally {
    await trio.close();
  }
}
