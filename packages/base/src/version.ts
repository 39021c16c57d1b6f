/** The version of this build, and the releases that it works with. Its only source is the repository's `package.json`. */
import manifest from '../../../package.json' with { type: 'json' };
import { SINCE } from './compatibility.ts';

export const VERSION: string = manifest.version;

const numbersOf = (release: string): number[] => release.split('.', 2).map((part) => Number.parseInt(part, 10));

/**
 * Servers and clients work with those of their own and the adjacent minor releases. For any other, this returns the message
 * with which `peer` is refused. Without `release`, the peer is older than `SINCE.announcedReleases`, and counts as the
 * release just before that.
 */
export function releaseRefusal(peer: string, release: string | undefined, own = VERSION): string | undefined {
  const [major, minor = 0] = numbersOf(release ?? SINCE.announcedReleases);
  const [ownMajor, ownMinor = 0] = numbersOf(own);
  if (major === ownMajor && Math.abs(minor - (release === undefined ? 1 : 0) - ownMinor) <= 1) return undefined;
  return refusal(peer, release ?? `before ${SINCE.announcedReleases}`, own);
}

/** Like {@link releaseRefusal}, for a store with this git hash in PD. It never refuses a store of TiKV. */
export function storeRefusal({ id, gitHash }: { readonly id: number; readonly gitHash: string }): string | undefined {
  if (!/^tessera(-|$)/.test(gitHash)) return undefined;
  const release = /^tessera-(\d+\.\d+\.\d+)/.exec(gitHash)?.[1];
  return release === undefined ? earlyRefusal(`store ${id}`) : releaseRefusal(`store ${id}`, release);
}

/** The message for a peer that lacks what every adjacent release sends. */
export function earlyRefusal(peer: string): string {
  return refusal(peer, 'of an early release', VERSION);
}

function refusal(peer: string, release: string, own: string): string {
  return (
    `${peer} runs Tessera ${release}, which does not work with Tessera ${own}: only adjacent releases work together. ` +
    'Upgrade one release at a time, or stop all servers and applications, and start them with the new release'
  );
}
