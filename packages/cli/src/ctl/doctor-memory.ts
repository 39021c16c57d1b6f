/** Finds the stores whose work keeps waiting for memory. Heartbeats do not carry this, so PD cannot report it. */
import { setTimeout } from 'node:timers/promises';
import { TesseraError } from '@tessera/base';
import type { Problem } from '@tessera/dashboard/api';
import type { PdApi, StoreMeta } from './pd-api.ts';

type Api = Pick<PdApi, 'stores' | 'requestStore'>;

/** A short wait is normal in a burst, so work is reported only if it waits in each of these samples. */
const SAMPLES = 4;
const SAMPLE_INTERVAL_MS = 1000;
const WAITING = /^tessera_memory_waiting\{holder="([^"]+)"\} [1-9]/gm;

export async function memoryProblems(api: Api, intervalMs = SAMPLE_INTERVAL_MS): Promise<Problem[]> {
  const stores = await api.stores().catch(noneIfUnavailable);
  const up = stores.filter((store) => store.state_name === 'Up').sort((a, b) => a.id - b.id);
  return (await Promise.all(up.map((store) => problemsOfStore(api, store, intervalMs)))).flat();
}

async function problemsOfStore(api: Api, store: StoreMeta, intervalMs: number): Promise<Problem[]> {
  const { id, address, status_address: statusAddress } = store;
  if (!statusAddress) return [];
  const sample = (): Promise<string[]> => waitingWork(api, statusAddress).catch(noneIfUnavailable);
  let waiting = await sample();
  for (let samples = 1; samples < SAMPLES && waiting.length > 0; samples++) {
    await setTimeout(intervalMs);
    waiting = (await sample()).filter((work) => waiting.includes(work));
  }
  if (waiting.length === 0) return [];
  return [
    {
      level: 'warn',
      what: `Store ${id} (${address}) has work that keeps waiting for memory: ${waiting.join(', ')}.`,
      todo: 'If its CPU and disk are not saturated, raise its memory-usage-limit. Otherwise, add stores or reduce the load.',
    },
  ];
}

/** Returns the kinds of work that are waiting for memory now. An overloaded store may need seconds to respond. */
async function waitingWork(api: Api, statusAddress: string): Promise<string[]> {
  const { text } = await api.requestStore(statusAddress, 'GET', '/metrics');
  return Array.from(text.matchAll(WAITING), ([, holder = '']) => holder.replaceAll('_', ' '));
}

/** A hidden status port or a missing permission is not a problem of the cluster. PD reports stores that are down. */
function noneIfUnavailable(error: unknown): never[] {
  if (!(error instanceof TesseraError)) throw error;
  return [];
}
