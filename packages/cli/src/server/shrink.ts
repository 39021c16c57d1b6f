/**
 * Lowers the number of stores in a process (`tessera store --threads N --shrink`). The extra stores start as usual. PD
 * moves their replicas to other stores, and a directory is deleted only after PD has declared its store a tombstone.
 * Every step can be repeated, so a restart continues the work.
 */
import { readdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describeError } from '@tessera/base';
import type { Env } from '@tessera/env';
import type { StoreConfig } from '@tessera/store';
import { PdApi, type StoreMeta } from '../ctl/pd-api.ts';
import { given } from './config-file.ts';

const POLL_MS = 1000;
const REMOVED_DIRECTORY = /^store-\d+\.removed$/;

export interface ExtraStore {
  /** Undefined if the store has not started, because it is a tombstone already. */
  readonly id: number | undefined;
  readonly directory: string;
  stop(): Promise<void>;
}

/** `stores` are in the order of their directories. Never rejects. */
export async function shrink(
  env: Env,
  config: StoreConfig,
  stores: readonly ExtraStore[],
  signal: AbortSignal,
): Promise<void> {
  const api = pdApiOf(env, config);
  const left = [...stores];
  let lastError = '';
  while (!signal.aborted) {
    try {
      // All of them drain at once, or PD would move replicas from one to the next.
      const removed = await Promise.all(left.map(({ id }) => id === undefined || decommission(api, id)));
      // The remaining directories must be numbered without a gap.
      while (removed.pop() === true) {
        const { id, directory, stop } = left.at(-1) as ExtraStore;
        await stop();
        await rename(directory, `${directory}.removed`);
        left.pop();
        env.log.info?.('removed an extra store', { store: id, directory });
      }
      await deleteRemoved(env, config['storage.data-dir']);
      if (left.length === 0) return;
    } catch (thrown) {
      const error = describeError(thrown);
      if (error !== lastError) env.log.warn?.('cannot remove the extra stores yet', { error });
      lastError = error;
    }
    await sleep(POLL_MS, undefined, { ref: false });
  }
}

/** Returns whether the store is a tombstone. PD rejects the removal while too few stores would remain. */
async function decommission(api: PdApi, id: number): Promise<boolean> {
  const { state_name: state } = (await api.get<{ store: StoreMeta }>(`/store/${id}`)).store;
  if (state !== 'Tombstone' && state !== 'Offline') await api.delete(`/store/${id}`);
  return state === 'Tombstone';
}

async function deleteRemoved({ disk }: Env, dataDir: string): Promise<void> {
  for (const name of await readdir(dataDir)) {
    if (!REMOVED_DIRECTORY.test(name)) continue;
    // After a power loss, a half-deleted directory must not have its old name.
    await disk.syncDirectory(dataDir);
    await rm(join(dataDir, name), { recursive: true });
  }
}

function pdApiOf(env: Env, config: StoreConfig): PdApi {
  const credentials = given({
    caPath: config['security.ca-path'] || undefined,
    certPath: config['security.cert-path'] || undefined,
    keyPath: config['security.key-path'] || undefined,
    tokenFile: config['security.cluster-token-path'] || undefined,
  });
  return new PdApi({
    env,
    options: { pd: config['pd.endpoints'].join(), format: 'json', timeout: '10', ...credentials },
  });
}
