/** The problems that `ctl doctor` can find through the HTTP API of TiKV's PD, which has no console to ask. */

import { parseSize } from '@tessera/base';
import { CLIENT_HOLD_PREFIX } from '@tessera/codec';
import { physicalMsOf } from '@tessera/codec/timestamp';
import type { Problem } from '@tessera/dashboard/api';
import type { PdApi, StoreMeta } from './pd-api.ts';

interface StoreJson {
  readonly store: StoreMeta;
  readonly status: { readonly capacity?: string; readonly available?: string; readonly slow_score?: number };
}

interface RegionsJson {
  readonly count: number;
  readonly regions:
    | readonly { readonly id: number; readonly peers: readonly { store_id: number; role_name?: string }[] }[]
    | null;
}

type Api = Pick<PdApi, 'get'>;
type Schedule = Readonly<Record<string, unknown>>;

/** The slow score from which PD stops moving leaders to a store. */
const SLOW_SCORE = 80;
const OLD_SAFE_POINT_MS = 86_400_000;
/** The default of TiDB and of `client.gc`. A younger hold delays nothing. */
const GC_LIFE_TIME_MS = 600_000;

export async function problemsUnderTikvPd(api: Api, nowMs: number): Promise<Problem[]> {
  const members = await api.get<readonly { readonly name: string; readonly health: boolean }[]>('/health');
  const problems: Problem[] = members
    .filter(({ health }) => !health)
    .map(({ name }) => ({
      level: 'warn',
      what: `The PD member ${name} does not respond.`,
      todo: 'Restart it or check the network.',
    }));
  const { raft_bootstrap_time: bootstrapped = '0001' } = await api.get<{ raft_bootstrap_time?: string }>(
    '/cluster/status',
  );
  if (bootstrapped.startsWith('0001'))
    return [...problems, { level: 'bad', what: 'The cluster has no store yet.', todo: 'Start a store.' }];
  const schedule = await api.get<Schedule>('/config/schedule');
  const stores = (await api.get<{ stores: readonly StoreJson[] | null }>('/stores')).stores ?? [];
  problems.push(
    ...stores.flatMap((store) => storeProblems(store, Number(schedule['low-space-ratio']))),
    ...(await regionProblems(api, stores)),
    ...(await safePointProblems(api, nowMs)),
  );
  if (String(schedule['halt-scheduling']) === 'true') {
    const todo = 'Set schedule.halt-scheduling to false to resume scheduling.';
    problems.push({ level: 'warn', what: 'Regions are not being balanced or repaired.', todo });
  }
  problems.push({
    level: 'info',
    what: "The cluster has TiKV's PD, so backups, corrupt replicas, clocks and certificates were not checked.",
    todo: 'When all stores run Tessera, replace PD with: tessera migrate pd',
  });
  const levels = ['bad', 'warn', 'info'];
  return problems.sort((a, b) => levels.indexOf(a.level) - levels.indexOf(b.level));
}

function storeProblems({ store, status }: StoreJson, lowSpaceRatio: number): Problem[] {
  const name = `Store ${store.id} (${store.address})`;
  if (isUnavailable({ store, status })) {
    const what = `${name} is ${store.state_name.toLowerCase()}.`;
    return [{ level: store.state_name === 'Down' ? 'bad' : 'warn', what, todo: 'Restart it or check the network.' }];
  }
  const problems: Problem[] = [];
  if (store.state_name === 'Offline')
    problems.push({
      level: 'info',
      what: `${name} is being removed.`,
      todo: 'Keep it running until it is a tombstone.',
    });
  const [capacity = 0, available = 0] = [status.capacity, status.available].map((size) => parseSize(size ?? '0'));
  const full = capacity > 0 ? 1 - available / capacity : 0;
  if (full > lowSpaceRatio) {
    problems.push({
      level: full > (1 + lowSpaceRatio) / 2 ? 'bad' : 'warn',
      what: `The disk of ${name} is ${Math.floor(full * 100)} % full.`,
      todo: 'It receives no new replicas. Add a store, enlarge the disk, or delete data.',
    });
  }
  if ((status.slow_score ?? 0) >= SLOW_SCORE)
    problems.push({
      level: 'warn',
      what: `${name} is slow (slow score ${status.slow_score} of 100).`,
      todo: 'Check its disk.',
    });
  return problems;
}

function isUnavailable({ store }: StoreJson): boolean {
  return store.state_name === 'Down' || store.state_name === 'Disconnected';
}

async function regionProblems(api: Api, stores: readonly StoreJson[]): Promise<Problem[]> {
  const unavailable = new Set(stores.filter(isUnavailable).map(({ store }) => store.id));
  const lost = new Set<number>();
  for (const storeId of unavailable) {
    for (const { id, peers } of (await api.get<RegionsJson>(`/regions/store/${storeId}`)).regions ?? []) {
      const voters = peers.filter(({ role_name }) => role_name !== 'Learner');
      if (2 * voters.filter(({ store_id }) => unavailable.has(store_id)).length >= voters.length) lost.add(id);
    }
  }
  const thin = (await api.get<RegionsJson>('/regions/check/miss-peer')).count;
  const holes = ((await api.get<unknown[] | null>('/regions/range-holes')) ?? []).length;
  const counted: readonly (readonly [number, Problem['level'], string, string])[] = [
    [lost.size, 'bad', 'Regions that have lost their quorum', 'Start the stores that are down.'],
    [thin, 'warn', 'Regions with too few replicas', 'Check that enough stores are up and have free disk space.'],
    [holes, 'warn', 'Key ranges without a known region', 'If this lasts, start the stores that are down.'],
  ];
  return counted.flatMap(([count, level, what, todo]) =>
    count === 0 ? [] : [{ level, what: `${what}: ${count}.`, todo }],
  );
}

async function safePointProblems(api: Api, nowMs: number): Promise<Problem[]> {
  type SafePoint = { readonly service_id: string; readonly safe_point: unknown; readonly expired_at: unknown };
  const { service_gc_safe_points: all } = await api.get<{ service_gc_safe_points: SafePoint[] | null }>(
    '/gc/safepoint',
  );
  // 64-bit integers arrive as raw JSON.
  const numberOf = (value: unknown): number => Number(JSON.stringify(value));
  return (all ?? [])
    .filter(({ service_id, expired_at }) => service_id !== 'gc_worker' && numberOf(expired_at) * 1000 > nowMs)
    .flatMap(({ service_id: id, safe_point }): Problem[] => {
      const ageMs = nowMs - physicalMsOf(BigInt(JSON.stringify(safe_point)));
      if (id.startsWith(CLIENT_HOLD_PREFIX) && ageMs > GC_LIFE_TIME_MS) {
        const what = `The client ${id} holds garbage collection back for work that began ${Math.round(ageMs / 60_000)} minutes ago.`;
        const todo =
          'Let it finish, or look for a transaction or an iterator that was left open. Its maxGcHoldMs limits the hold.';
        return [{ level: 'info', what, todo }];
      }
      if (ageMs <= OLD_SAFE_POINT_MS) return [];
      const what = `The service ${id} has held garbage collection back for more than a day.`;
      return [{ level: 'warn', what, todo: 'Check the changefeed or backup that it belongs to.' }];
    });
}
