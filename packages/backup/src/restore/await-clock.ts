/**
 * Restored versions must be in the past of the target cluster. A restarted PD issues timestamps that are a few seconds
 * ahead of its clock, so a restore of a very recent backup may have to wait that long.
 */

import type { Client } from '@tessera/client';
import { clockOf } from '@tessera/client/extension';

import { physicalMsOf } from '@tessera/codec';
import { sleep } from '@tessera/env';
import { BackupError } from '../common/backup-error.ts';

const WAIT_MS_MAX = 10_000;
/** The default of `pd-server.max-gap-reset-ts`. */
const UNFORCED_MS_MAX = 86_400_000;

/** Resolves when the timestamps of the cluster have passed `ts`; rejects when that would take long. */
export async function awaitClock(client: Client, ts: bigint): Promise<void> {
  for (let now = await client.pd.getTimestamp(); now <= ts; now = await client.pd.getTimestamp()) {
    const behindMs = physicalMsOf(ts) - physicalMsOf(now);
    if (behindMs > WAIT_MS_MAX) {
      const command = `tessera ctl reset-ts ${ts}${behindMs > UNFORCED_MS_MAX ? ' --force' : ''}`;
      const text = `the cluster's clock is ${Math.round(behindMs / 1000)} s behind the backup: advance it with "${command}"`;
      throw new BackupError('Backup:Refused', text);
    }
    await sleep(clockOf(client), behindMs + 1);
  }
}
