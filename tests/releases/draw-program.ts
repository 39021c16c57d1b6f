/**
 * Draws a concurrent program. It is plain data, so that two releases can run it (`run-program.ts`). A program is a
 * sequence of phases. In each, several actors run at once on the entries, the table or the raw keys of one tenant.
 */
import type { Prng } from '@tessera/base';

export type Api = 'entries' | 'table' | 'raw';

/** The calls of each API. A write changes one row, a read returns one, and a scan can return every row of the tenant. */
export const CALLS = {
  entries: {
    write: ['set', 'increment', 'increment', 'delete', 'watchedSet', 'lockedSet', 'job'],
    read: ['get', 'getMany'],
    scan: ['list', 'listLast', 'page'],
  },
  table: {
    write: ['upsert', 'update', 'update', 'updateByEmail', 'updateByEmail', 'updateByName', 'deleteByEmail'],
    read: ['getRow', 'findByEmail'],
    scan: ['newest', 'count', 'ofTenant', 'byScore', 'groups'],
  },
  raw: { write: ['put', 'rawDelete', 'batchPut'], read: ['rawGet', 'batchGet'], scan: ['batchScan'] },
} as const;

export type CallName = (typeof CALLS)[Api]['write' | 'read' | 'scan'][number];

export interface Call {
  readonly name: CallName;
  /** All actors share the `hot` row. Every task has an `own` row. A scan covers `all` rows. */
  readonly row: 'hot' | 'own' | 'all';
}

/** A transaction that changes a row. Its callback pauses, and makes further calls that are not part of it. */
export interface TransactionStep {
  readonly name: 'transaction';
  readonly row: 'hot' | 'own';
  readonly mode: 'snapshot' | 'serializable' | 'pessimistic';
  readonly pauseRoundTrips: number;
  readonly outside: readonly Call[];
}

export type Step = Call | TransactionStep;

export interface Actor {
  readonly handle: number;
  readonly delayRoundTrips: number;
  /** The number of tasks that start together, or `loop` for one task after the other until the other actors have ended. */
  readonly tasks: number | 'loop';
  /** What each task does, in sequence unless the steps overlap. */
  readonly steps: readonly Step[];
  readonly overlaps: boolean;
}

export interface ProgramPhase {
  readonly api: Api;
  /** The time without any call before the phase. */
  readonly idleMs: number;
  readonly actors: readonly Actor[];
}

export interface Program {
  readonly seed: number;
  readonly location: 'cluster' | 'embedded';
  readonly handles: number;
  readonly phases: readonly ProgramPhase[];
}

const PHASES = 8;
/** These calls are too expensive for thousands of tasks, or have a cost that depends on the number of rows. */
const SLOW_CALLS: readonly Step['name'][] = ['watchedSet', 'lockedSet', 'job', 'updateByName', 'transaction'];

export function drawProgram(seed: number, prng: Prng): Program {
  const location = prng.pick(['cluster', 'cluster', 'embedded'] as const);
  const handles = prng.pick([1, 2, 2, 3]);
  const phases = Array.from({ length: PHASES }, (): ProgramPhase => {
    const api = prng.pick(['entries', 'entries', 'table', 'table', 'table', 'raw'] as const);
    // The timers of a cluster never rest, which makes its idle time expensive.
    const idleMs = prng.pick([0, 0, 0, 0, location === 'embedded' ? prng.pick([30_000, 900_000]) : 5000]);
    if (prng.float() < 0.04) return { api, idleMs, actors: [drawFlood(prng, api)] };
    return { api, idleMs, actors: Array.from({ length: prng.int(3, 8) }, () => drawActor(prng, api, handles)) };
  });
  return { seed, location, handles, phases };
}

function drawCall(prng: Prng, api: Api, kind: 'write' | 'read' | 'scan', row: 'hot' | 'own'): Call {
  return { name: prng.pick<CallName>(CALLS[api][kind]), row: kind === 'scan' ? 'all' : row };
}

function drawStep(prng: Prng, api: Api, row: 'hot' | 'own'): Step {
  const kind = prng.pick(['write', 'write', 'write', 'read', 'scan', 'scan', 'transaction', 'transaction'] as const);
  if (kind !== 'transaction' || api === 'raw') return drawCall(prng, api, kind === 'transaction' ? 'write' : kind, row);
  const mayLock = api === 'table' && prng.float() < 0.5;
  const mode = mayLock ? 'pessimistic' : prng.pick(['snapshot', 'snapshot', 'serializable'] as const);
  // A callback that writes the transaction's own row could never commit.
  const outside = [
    drawCall(prng, api, 'scan', 'hot'),
    drawCall(prng, api, 'read', 'hot'),
    ...(row === 'hot' ? [drawCall(prng, api, 'write', 'own')] : []),
  ].filter(() => prng.float() < 0.4);
  return { name: kind, row, mode, pauseRoundTrips: mode === 'pessimistic' ? 200 : prng.pick([0, 2, 10]), outside };
}

function isWrite({ name }: Step): boolean {
  return Object.values(CALLS).some(({ write }) => (write as readonly string[]).includes(name));
}

function drawActor(prng: Prng, api: Api, handles: number): Actor {
  const row = prng.pick(['hot', 'own'] as const);
  const steps = Array.from({ length: prng.pick([1, 1, 1, 2]) }, () => drawStep(prng, api, row));
  const isTransaction = steps.some(({ name }) => name === 'transaction');
  const burst = row === 'hot' ? 10 : 60;
  const actor = {
    handle: isTransaction || prng.float() < 0.25 ? prng.int(0, handles) : 0,
    delayRoundTrips: prng.pick([0, 0, prng.int(0, 40)]),
    tasks: isTransaction ? 1 : prng.pick([1, 'loop', 'loop', burst] as const),
    steps,
    overlaps: !isTransaction && prng.float() < 0.3,
  };
  // Each scan of such a burst must see the writes before it and not the one after it, so they can only run one at a time.
  const alternates = actor.tasks === burst && steps[0]?.row === 'all' && steps.some(isWrite);
  return { ...actor, overlaps: actor.overlaps && !alternates };
}

function drawFlood(prng: Prng, api: Api): Actor {
  const steps = [drawCall(prng, api, 'write', 'own'), drawCall(prng, api, 'read', 'own')];
  const cheap = steps.filter(({ name }) => !SLOW_CALLS.includes(name));
  return { handle: 0, delayRoundTrips: 0, tasks: prng.int(1000, 3000), steps: cheap, overlaps: prng.float() < 0.5 };
}

/** Whether the actor can touch a row that another actor writes. How long it takes then depends on who wins. */
export function sharesRows({ steps }: Actor): boolean {
  const calls = steps.flatMap((step) => (step.name === 'transaction' ? [step, ...step.outside] : [step]));
  return calls.some(({ row }) => row !== 'own');
}
