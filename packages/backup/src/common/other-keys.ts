/** The keys that clients have stored in PD, such as the global config. Backups and copies carry those without a lease. */
import { fromLatin1, prefixEnd, settleAll } from '@tessera/base';
import { RESERVED_PREFIXES } from '@tessera/codec';
import type { PdClient } from '@tessera/pd-client';
import { type ApplicationKeys, LABEL_RULES, RESOURCE_GROUPS, scanRange } from '@tessera/pd-client/application-keys';

/** The state of running servers: that of PD, of Tessera's commands, and the elections and notifications of TiDB. */
const NOT_CARRIED = [
  '/client/url-mapping/',
  '/keyspaces/tidb/',
  '/ms/',
  '/pd/',
  ...RESERVED_PREFIXES,
  '/tidb/',
  '/tiflash/',
  '/topology/',
  LABEL_RULES,
  RESOURCE_GROUPS,
  'tidb/',
];
/** The keys become a part of a manifest, which is held in memory. */
export const OTHER_KEYS_BYTES_MAX: number = 4 * 1024 * 1024;

/** Returns the keys that clients have stored, or undefined if they exceed {@link OTHER_KEYS_BYTES_MAX}. */
export async function readOtherKeys(pd: PdClient): Promise<ApplicationKeys | undefined> {
  let bytes = 0;
  // For etcd, a zero byte is the first key as a start, and no bound as an end.
  const unbounded = Uint8Array.of(0);
  const prefixes = NOT_CARRIED.toSorted().map(fromLatin1);
  const readGap = async (start: Uint8Array, i: number): Promise<[string, string][]> => {
    const found: [string, string][] = [];
    for await (const { key, value } of scanRange(pd, start, prefixes[i] ?? unbounded)) {
      bytes += key.length + value.length;
      if (bytes > OTHER_KEYS_BYTES_MAX) break;
      found.push([key, value.toString('base64')]);
    }
    return found;
  };
  const gaps = await settleAll([unbounded, ...prefixes.map((prefix) => prefixEnd(prefix))].map(readGap));
  return bytes > OTHER_KEYS_BYTES_MAX ? undefined : Object.fromEntries(gaps.flat());
}

/** Whether {@link readOtherKeys} would return this key. */
export function isOtherKey(key: string): boolean {
  return !NOT_CARRIED.some((prefix) => key.startsWith(prefix));
}
