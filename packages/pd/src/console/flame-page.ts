/**
 * The console's flame graph API. Servers keep one profile per thread and minute, but users want longer periods. This
 * module sums the profiles of a period and omits frames that are too small to see.
 */
import { fromUtf8 } from '@tessera/base';
import type { Flame, Frame } from '@tessera/dashboard/api';
import type { PdContext } from '../context.ts';
import type { RouteRequest, Router } from '../port/router.ts';
import { API, numberParam } from './request.ts';
import { listOf } from './slow-page.ts';
import type { StatusResponse, StoreReach } from './store-reach.ts';

/** Maximum number of profiles to sum. The server spends a few milliseconds reading and parsing each one. */
const PROFILES_MAX = 30;
/** Frames with a smaller fraction of all samples are omitted. */
const LEAST_SHARE = 0.0005;
const DAY_MINUTES = 1440;
/** The heap is sampled every half hour, so a shorter period would usually contain no sample. */
const HEAP_MINUTES_MIN = 60;

interface ProfileRow {
  readonly id: string;
  readonly kind: string;
  readonly time: number;
  readonly thread: string;
}

type Ask = (path: string) => Promise<StatusResponse>;

export function registerFlamePage(router: Router, pd: PdContext, reach: StoreReach): void {
  const askOwn: Ask = async (path) => {
    const { pathname, searchParams } = new URL(path, 'http://pd');
    const answer = await pd.profiles.get(pathname, searchParams);
    const text = typeof answer?.body === 'string' ? answer.body : fromUtf8(answer?.body ?? new Uint8Array(0));
    return answer?.status === 200 ? { state: 'ok', json: JSON.parse(text) } : { state: 'unreachable', why: text };
  };
  router.on('GET', `${API}/flame`, (request) => {
    const storeId = numberParam(request, 'store', 0, Number.MAX_SAFE_INTEGER);
    if (storeId === 0) return flameOf(askOwn, pd, request);
    const store = reach.living().find(({ meta }) => meta.id === storeId);
    if (store === undefined)
      return nothing({ state: 'unreachable', why: `store ${storeId} is unknown, down or removed` });
    return flameOf((path) => reach.status(store, path), pd, request);
  });
}

function nothing(answer: StatusResponse): Flame {
  const why = answer.state === 'ok' ? {} : { why: answer.why };
  return { state: answer.state, ...why, root: { name: 'all', value: 0 }, found: 0, used: 0 };
}

async function flameOf(ask: Ask, pd: PdContext, request: RouteRequest): Promise<Flame> {
  const kind = request.query.get('kind') ?? 'cpu';
  const untilMs = numberParam(request, 'until', pd.clock.wallMs(), Number.MAX_SAFE_INTEGER);
  const minutes = numberParam(request, 'minutes', 5, DAY_MINUTES);
  const fromMs = untilMs - Math.max(minutes, kind === 'heap' ? HEAP_MINUTES_MIN : 0) * 60_000;
  const list = await ask('/profiles');
  if (list.state !== 'ok') return nothing(list);
  const found = listOf<ProfileRow>(list.json).filter((row) => {
    return row.kind === kind && row.time >= fromMs && row.time <= untilMs;
  });
  const chosen = kind === 'heap' ? newestOfThreads(found) : spread(found);
  const root = new Sum('all');
  let used = 0;
  for (const { id, thread } of chosen) {
    const answer = await ask(`/profiles/${encodeURIComponent(id)}?format=tree`);
    // The server may have deleted the profile to free disk space.
    if (answer.state !== 'ok') continue;
    root.child(thread).add(answer.json as Frame);
    used++;
  }
  root.value = root.children.reduce((sum, { value }) => sum + value, 0);
  return { state: 'ok', root: root.frame(root.value * LEAST_SHARE), found: found.length, used, untilMs };
}

/** Selects at most `PROFILES_MAX` profiles, spread evenly over the period. */
function spread(rows: readonly ProfileRow[]): readonly ProfileRow[] {
  const step = Math.max(1, rows.length / PROFILES_MAX);
  return Array.from({ length: Math.min(rows.length, PROFILES_MAX) }, (_, i) => rows[Math.floor(i * step)]).filter(
    (row) => row !== undefined,
  );
}

/** Selects the newest profile of each thread. Heap profiles are snapshots, so a sum would count memory repeatedly. */
function newestOfThreads(rows: readonly ProfileRow[]): readonly ProfileRow[] {
  const newest = new Map<string, ProfileRow>();
  for (const row of rows) if (row.time > (newest.get(row.thread)?.time ?? 0)) newest.set(row.thread, row);
  return [...newest.values()].slice(0, PROFILES_MAX);
}

class Sum {
  readonly name: string;
  value = 0;
  readonly #children = new Map<string, Sum>();

  constructor(name: string) {
    this.name = name;
  }

  get children(): readonly Sum[] {
    return [...this.#children.values()];
  }

  child(name: string): Sum {
    let child = this.#children.get(name);
    if (child === undefined) {
      child = new Sum(name);
      this.#children.set(name, child);
    }
    return child;
  }

  add({ value, children = [] }: Frame): void {
    this.value += value;
    for (const child of children) this.child(child.name).add(child);
  }

  /** Converts the sum to a frame with the children larger than `least`, largest first. */
  frame(least: number): Frame {
    const seen = this.children.filter(({ value }) => value > least).sort((a, b) => b.value - a.value);
    return { name: this.name, value: this.value, children: seen.map((child) => child.frame(least)) };
  }
}
