/**
 * Records what happens to the servers. The leader periodically describes their condition as facts, and each fact that
 * has changed becomes an event. The facts are stored with the events, so a new leader reports what changed while the
 * cluster had none, and nothing twice.
 */

import { PD_KEYS } from '@tessera/codec';
import { decodeStoreReport } from '@tessera/codec/store-report';
import type { StoreInfo } from '../cluster/stores.ts';
import type { PdContext } from '../context.ts';
import { type EventLog, type NewEvent, parseStored } from './event-log.ts';
import type { Condition, ConsoleExtension } from './extension.ts';

/** Holds the facts about PD and its services. Those about each store have their own key, which is this one and `/ID`. */
const FACTS_KEY = PD_KEYS.eventFacts;
const CHECK_MS = 2000;
/** The number of stores that are checked at a time. A larger cluster is checked in parts. */
const STORES_PER_CHECK = 25;
const PART_MS = 100;

interface Fact {
  /** Undefined while it is unknown, as before a store's first heartbeat to this leader. */
  readonly value: string | undefined;
  /** Returns the event for a change to `value`, if there is one. `before` is undefined for a new fact. */
  event(before: string | undefined): NewEvent | undefined;
}

export function watchCluster(pd: PdContext, log: EventLog, extensions: readonly ConsoleExtension[]): void {
  const leadingSinceMs = pd.clock.wallMs();
  /** What was last recorded, by key. The writes may still be in flight. */
  const recorded = new Map<string, Map<string, string>>();
  const record = (key: string, facts: ReadonlyMap<string, Fact>, conditions: readonly Condition[] = []): void => {
    const known =
      recorded.get(key) ?? new Map(Object.entries<string>({ ...(parseStored(pd.storage.get(key)) as object) }));
    recorded.set(key, known);
    const events = changesOf(known, facts, conditions);
    if (events !== undefined) log.add(events, [{ key, value: JSON.stringify(Object.fromEntries(known)) }]);
  };
  let unchecked: StoreInfo[] = [];
  const checkStores = (): void => {
    for (const { meta } of unchecked.splice(0, STORES_PER_CHECK)) {
      const store = pd.closing.aborted ? undefined : pd.cluster.stores.get(meta.id);
      if (store !== undefined) record(`${FACTS_KEY}/${meta.id}`, new Map(storeFacts(pd, store)));
    }
    if (unchecked.length > 0 && !pd.closing.aborted) pd.clock.setTimer(PART_MS, checkStores);
  };
  pd.every(CHECK_MS, () => {
    if (!pd.cluster.bootstrapped) return;
    const conditions = extensions.flatMap((extension) => extension.conditions?.() ?? []);
    record(FACTS_KEY, new Map([...memberFacts(pd, leadingSinceMs), ...conditions.flatMap(conditionFacts)]), conditions);
    if (unchecked.length > 0) return;
    for (const key of recorded.keys()) {
      if (key === FACTS_KEY || pd.cluster.stores.get(Number(key.slice(FACTS_KEY.length + 1))) !== undefined) continue;
      recorded.delete(key);
      log.add([], [{ key, value: undefined }]);
    }
    unchecked = pd.cluster.stores.all();
    checkStores();
  });
}

/** Updates `known` and returns the events. Returns undefined if no fact has changed. */
function changesOf(
  known: Map<string, string>,
  facts: ReadonlyMap<string, Fact>,
  conditions: readonly Condition[],
): NewEvent[] | undefined {
  const changed = [...facts].filter(([name, { value }]) => value !== undefined && value !== known.get(name));
  const gone = [...known.keys()].filter((name) => !facts.has(name));
  if (changed.length + gone.length === 0) return undefined;
  const events: NewEvent[] = [];
  for (const [name, { value = '', event }] of changed) {
    const happened = event(known.get(name));
    if (happened !== undefined) events.push(happened);
    known.set(name, value);
  }
  for (const name of gone) {
    if (name.startsWith('member/'))
      events.push({ kind: 'membership', what: `PD member ${known.get(name)} was removed.` });
    const ended = conditions.find((condition) => condition.name === name)?.ended;
    if (ended !== undefined) events.push({ kind: 'copy', what: ended });
    known.delete(name);
  }
  return events;
}

function memberFacts({ group, storage, clock, memberId }: PdContext, leadingSinceMs: number): [string, Fact][] {
  const leader = group.self.name;
  const leadership: Fact = {
    value: `${storage.log.term} ${leader}`,
    event(before) {
      const previous = before?.replace(/^\d+ /, '');
      const what = `PD member ${leader} became the leader${previous === undefined || previous === leader ? '' : `, after ${previous}`}.`;
      return { kind: before === undefined ? 'membership' : 'failover', what, atMs: leadingSinceMs };
    },
  };
  // A new leader has not heard from every member yet.
  const isSettled = clock.wallMs() - leadingSinceMs >= 2 * CHECK_MS;
  const members = group.members.flatMap(({ memberId: id, name }): [string, Fact][] => {
    const isHealthy = id === memberId || group.isHealthy(id);
    const what = `PD member ${name} is ${isHealthy ? 'reachable again' : 'unreachable'}.`;
    // A member has no name until it starts.
    const joined: Fact = {
      value: name || undefined,
      event: () => ({ kind: 'membership', what: `PD member ${name} joined.` }),
    };
    const health: Fact = {
      value: name === '' || !(isHealthy || isSettled) ? undefined : String(isHealthy),
      event: (before) => (before === undefined && isHealthy ? undefined : { kind: 'failover', what }),
    };
    return [
      [`member/${id}`, joined],
      [`health/${id}`, health],
    ];
  });
  return [['leader', leadership], ...members];
}

function conditionFacts({ name, began }: Condition): [string, Fact][] {
  return began === undefined ? [] : [[name, { value: began, event: () => ({ kind: 'copy', what: began }) }]];
}

function storeFacts(pd: PdContext, store: StoreInfo): [string, Fact][] {
  const { meta, stats } = store;
  const name = `Store ${meta.id} (${meta.address})`;
  const event = (kind: NewEvent['kind'], text: string): NewEvent => ({ kind, what: `${name} ${text}.` });
  const state = stateOf(pd, store);
  const { load, recoveringPeers, diskFault } = decodeStoreReport(stats?.opLatencies);
  /** A condition that begins and ends. */
  const condition = (kind: NewEvent['kind'], isOn: boolean, began: string, ended: string): Fact => ({
    value: stats && String(isOn),
    event: (before) => (isOn || before !== undefined ? event(kind, isOn ? began : ended) : undefined),
  });
  const release = load?.release;
  const corruptFiles = stats?.corruptFiles ?? 0;
  const facts: Readonly<Record<string, Fact>> = {
    state: {
      value: state,
      event(before) {
        if (state !== 'Up') return state && event(...STATES[state]);
        if (before === undefined) return event('membership', 'joined');
        return before === 'Offline'
          ? event('membership', 'is no longer being removed')
          : event('failover', 'is up again');
      },
    },
    start: {
      value: stats && String(stats.startTime),
      event: (before) =>
        before === undefined ? undefined : event('failover', `restarted${release ? ` with release ${release}` : ''}`),
    },
    corruption: {
      value: stats && String(corruptFiles),
      event: (before = '0') => (corruptFiles > Number(before) ? event('repair', 'found a corrupt file') : undefined),
    },
    quarantine: condition(
      'repair',
      (stats?.quarantinedReplicas ?? 0) > 0,
      'is repairing replicas with corrupt data',
      'has no corrupt replicas left',
    ),
    log: condition('repair', recoveringPeers > 0, 'is recovering lost raft log entries', 'has recovered its raft log'),
    disk: condition(
      'failover',
      diskFault !== undefined,
      'reports a slow or stalled disk',
      'reports that its disk has recovered',
    ),
  };
  return Object.entries(facts);
}

const STATES: Readonly<
  Record<'Disconnected' | 'Down' | 'Replaced' | 'Offline' | 'Tombstone', [NewEvent['kind'], string]>
> = {
  Disconnected: ['failover', 'stopped sending heartbeats'],
  Down: ['repair', 'is down, so PD rebuilds its replicas on other stores'],
  Replaced: ['repair', 'is down, and all its replicas have been rebuilt on other stores'],
  Offline: ['membership', 'is being removed'],
  Tombstone: ['membership', 'was removed'],
};

function stateOf({ cluster }: PdContext, store: StoreInfo): keyof typeof STATES | 'Up' | undefined {
  const state = cluster.stores.stateName(store);
  if (state === 'Disconnected' && cluster.stores.mayLive(store)) return undefined;
  return state === 'Down' && cluster.regions.tree.byStore.loadOf(store.meta.id).regions === 0 ? 'Replaced' : state;
}
