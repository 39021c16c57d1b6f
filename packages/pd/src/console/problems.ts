/** Describes the cluster's current problems and their remedies. Each problem is listed once, most severe first. */

import { plural } from '@tessera/base';
import { decodeStoreReport, type Notices, type RecentStalls, type StoreReport } from '@tessera/codec/store-report';
import { physicalMsOf } from '@tessera/codec/timestamp';
import { type Problem, REGIONS_NOT_CHECKED, type StoreRow } from '@tessera/dashboard/api';
import type { WorkClass } from '@tessera/env';
import { isClientHold } from '../cluster/gc-records.ts';
import { isVoter } from '../cluster/region-peers.ts';
import { scanRegions } from '../cluster/region-scan.ts';
import type { PdContext } from '../context.ts';
import { regionCheckContext } from '../placement/region-checks.ts';
import { labelOf } from '../placement/rule.ts';
import { span } from './wording.ts';

/** The result of one scan over all regions. */
export interface Findings {
  /** Regions that have lost their quorum because stores are unavailable. */
  lost: number;
  leaderless: number;
  /** Regions with fewer voters than configured. */
  thin: number;
  /** Regions with a single replica. */
  singleCopy: number;
  /** The number of regions that have a majority of their voters on one host, by host. */
  readonly hostQuorums: Map<string, number>;
  /** Key ranges that no region covers. */
  holes: number;
}

const LEVELS = ['bad', 'warn', 'info'] as const;
/** The slow score from which the schedulers stop moving leaders to a store. */
const SLOW_SCORE = 80;
/** A GC barrier that is older than a day is rarely intended. */
const OLD_BARRIER_MS = 86_400_000;
/** Few transactions or listings are meant to last for hours. */
const OLD_HOLD_MS = 6 * 3_600_000;
/** A heartbeat that is delayed looks like a clock that is behind, so smaller differences are not reported. */
const CLOCK_SKEW_MS_MAX = 5000;
/** The usual limits of a login shell, 1,024 and 4,096, allow only a few hundred to a thousand connections. */
const DESCRIPTORS_MIN = 16_384;
/** A machine with 1 GiB reports somewhat less. */
const MEMORY_BYTES_MIN = 900 * 2 ** 20;

/** From this share of a core, requests queue for a store's event loop. */
const SATURATED_CORES = 0.85;
/** With less, another store on the machine would add little. */
const SPARE_CORES_MIN = 0.5;
/** A shorter report, such as the first one after a start, can show a mere burst. */
const SATURATED_MS_MIN = 5000;

/** The share of the etcd quota from which live keys are reported. */
const QUOTA_SHARE_MAX = 0.8;

/** A failed rack or a wrong setting gives hundreds of stores a problem each. */
const PROBLEMS_MAX = 100;
const NAMES_MAX = 20;

export const SINGLE_COPY_REMEDY = 'Run at least three stores, and set replication.max-replicas to 3.';

function noFindings(): Findings {
  return { lost: 0, leaderless: 0, thin: 0, singleCopy: 0, hostQuorums: new Map(), holes: 0 };
}

export async function surveyRegions(pd: PdContext): Promise<Findings> {
  const { stores, regions } = pd.cluster;
  const view = pd.scheduling.view(true);
  const available = stores.all().filter((store) => ['Up', 'Offline'].includes(stores.reportedState(store)));
  const alive = new Set(available.map(({ meta }) => meta.id));
  const { replicasOf } = regionCheckContext(pd.settings.current, stores, pd.placementRules.current);
  const found = noFindings();
  /** The end of the previous region, or undefined after the last one. */
  let covered: string | undefined = '';
  await scanRegions(regions.tree, pd.tasks, (region) => {
    const voters = region.meta.peers.filter(isVoter);
    if (voters.filter(({ storeId }) => alive.has(storeId)).length * 2 <= voters.length) found.lost++;
    else if (region.leader === undefined) found.leaderless++;
    if (voters.length < Math.min(view.maxReplicas, replicasOf(region))) found.thin++;
    if (region.meta.peers.length === 1) found.singleCopy++;
    const host = view.quorumHost(region);
    if (host !== undefined) found.hostQuorums.set(host, (found.hostQuorums.get(host) ?? 0) + 1);
    if (region.startKey > (covered ?? '')) found.holes++;
    covered = region.endKey || undefined;
  });
  if (covered !== undefined) found.holes++;
  return found;
}

/** `surveyed` is undefined until the first scan of the regions has finished. */
export async function problemsOf(
  pd: PdContext,
  stores: readonly StoreRow[],
  surveyed: Findings | undefined,
  ofServices: readonly Problem[],
  work: WorkClass,
): Promise<Problem[]> {
  if (!pd.cluster.bootstrapped) {
    const todo = `Start a store: tessera store --pd ${pd.group.self.clientUrls[0]?.replace(/^https?:\/\//, '')}`;
    return [
      { level: 'info', what: 'The cluster has no store yet.', todo },
      ...(await noticeProblems(pd, stores, work)),
    ];
  }
  const found = surveyed ?? noFindings();
  const ofStores = await work.map(stores, (store) => storeProblems(pd, store));
  const problems = [...abridged(ofStores.flat(), 'of stores'), ...regionProblems(pd, stores, found)];
  if (surveyed === undefined)
    problems.push({ level: 'info', what: REGIONS_NOT_CHECKED, todo: 'This takes a few seconds.' });
  const { standstill } = pd.scheduling;
  if (standstill !== undefined) {
    const halted = pd.settings.current['schedule.halt-scheduling'];
    problems.push({
      level: halted ? 'warn' : 'info',
      what: `Regions are not being balanced or repaired: ${standstill}.`,
      todo: halted ? 'Set schedule.halt-scheduling to false to resume scheduling.' : 'This is temporary.',
      link: halted ? '#/settings?find=halt-scheduling' : '#/regions',
    });
  }
  problems.push(
    ...abridged(placementProblems(pd, found), 'of placement'),
    ...memberProblems(pd),
    ...barrierProblems(pd),
    ...quotaProblems(pd),
    ...(await noticeProblems(pd, stores, work)),
    ...ofServices,
  );
  return problems.sort(bySeverity);
}

function bySeverity(a: Problem, b: Problem): number {
  return LEVELS.indexOf(a.level) - LEVELS.indexOf(b.level);
}

/** Keeps the most severe problems, and replaces the others with their number. */
function abridged(problems: readonly Problem[], kind: string): Problem[] {
  const sorted = problems.toSorted(bySeverity);
  const omitted = sorted.splice(PROBLEMS_MAX);
  const what = `${plural(omitted.length, 'more problem')} ${kind} ${omitted.length === 1 ? 'is' : 'are'} not listed.`;
  return [
    ...sorted,
    ...omitted.slice(0, 1).map(({ level }) => ({ level, what, todo: 'Resolve the listed ones first.' })),
  ];
}

function storeProblems(pd: PdContext, store: StoreRow): Problem[] {
  const name = `Store ${store.id} (${store.address})`;
  const link = `#/regions?store=${store.id}`;
  const giveUpMs = pd.settings.current['schedule.max-store-down-time'];
  const problems: Problem[] = [];
  if (store.state === 'Down') {
    const todo =
      store.regions === 0
        ? `Its replicas have been replaced. To remove it permanently, run: tessera ctl store delete ${store.id}`
        : 'Its replicas are being rebuilt on other stores. Check its log for the cause, and restart it if possible.';
    problems.push({ level: 'bad', what: `${name} is down: no heartbeat for ${span(store.silentMs)}.`, todo, link });
  } else if (store.state === 'Disconnected') {
    const todo = `Restart it or check the network. After ${span(giveUpMs)}, its replicas are rebuilt on other stores.`;
    problems.push({ level: 'warn', what: `${name} has sent no heartbeat for ${span(store.silentMs)}.`, todo, link });
  } else if (store.state === 'Offline') {
    problems.push(leavingProblem(name, store, link));
  }
  const away = store.state === 'Down' || store.state === 'Disconnected';
  const full = store.capacityBytes > 0 ? 1 - store.availableBytes / store.capacityBytes : 0;
  const limit = pd.settings.current['schedule.low-space-ratio'];
  if (!away && full > limit) {
    problems.push({
      level: full > (1 + limit) / 2 ? 'bad' : 'warn',
      what: `The disk of ${name} is ${Math.floor(full * 100)} % full.`,
      todo: 'It receives no new replicas. Add a store, enlarge the disk, or delete data.',
      link,
    });
  }
  if (!away) problems.push(...corruptionProblems(pd, store, name, link));
  const report = decodeStoreReport(pd.cluster.stores.get(store.id)?.stats?.opLatencies);
  if (!away && report.diskFault !== undefined) {
    const { condition, directory } = report.diskFault;
    const what = `${name} reports that the disk of ${directory} is ${condition}.`;
    problems.push({ level: condition === 'stalled' ? 'bad' : 'warn', what, todo: DISK_REMEDY, link });
  } else if (!away && store.slowScore >= SLOW_SCORE) {
    problems.push({
      level: 'warn',
      what: `${name} is slow (slow score ${store.slowScore} of 100).`,
      todo: 'Check its slow requests and its disk. It receives no leaders until it recovers.',
      link: `#/slow?store=${store.id}`,
    });
  }
  if (!away) problems.push(...logLossProblems(report, name, link), ...hostProblems(pd, store.id, report, name));
  return problems;
}

/** Reports a clock that differs from the PD leader's, limits that are too low, and cores that a busy store cannot use. */
function hostProblems(pd: PdContext, storeId: number, { load }: StoreReport, name: string): Problem[] {
  const { stats, lastHeartbeatMs = 0 } = pd.cluster.stores.get(storeId) ?? {};
  const { descriptorsMax = Infinity, memoryTotalBytes = Infinity } = load ?? {};
  const problems: Problem[] = [];
  const sentSeconds = stats?.interval?.endTimestamp ?? 0;
  // The store rounds its time down to a second.
  const aheadMs = sentSeconds * 1000 + 500 - lastHeartbeatMs;
  if (sentSeconds > 0 && Math.abs(aheadMs) > CLOCK_SKEW_MS_MAX) {
    problems.push({
      level: 'warn',
      what: `The clock of ${name} is ${span(Math.abs(aheadMs))} ${aheadMs > 0 ? 'ahead of' : 'behind'} that of the PD leader.`,
      todo: 'Synchronize all hosts with NTP. The expiry of raw keys and certificates depends on their clocks.',
    });
  }
  const { intervalMs = 0, cpuMs = 0, spareCpuMs = 0 } = load ?? {};
  const [busy, spare] = [cpuMs / intervalMs, spareCpuMs / intervalMs];
  if (intervalMs >= SATURATED_MS_MIN && busy >= SATURATED_CORES && spare >= SPARE_CORES_MIN) {
    problems.push({
      level: 'warn',
      what: `${name} is saturated: it uses ${Math.round(100 * busy)} % of one core, while ${spare.toFixed(1)} cores of its machine are idle.`,
      todo: 'A store serves requests on one core. Run more stores on the machine, with --threads or as further TiUP instances. If the load is on few keys, see: tessera ctl region hot',
    });
  }
  if (descriptorsMax < DESCRIPTORS_MIN) {
    problems.push({
      level: 'warn',
      what: `${name} may open only ${descriptorsMax} files, which limits its connections and open SST files.`,
      todo: 'Raise ulimit -n, or LimitNOFILE in its systemd unit, to 100000 or more, and restart it.',
    });
  }
  if (memoryTotalBytes < MEMORY_BYTES_MIN) {
    problems.push({
      level: 'warn',
      what: `${name} has only ${Math.round(memoryTotalBytes / 2 ** 20)} MiB of memory, which leaves little for caches.`,
      todo: 'Give each store at least 1 GiB.',
    });
  }
  return problems;
}

const DISK_REMEDY = 'Check the disk. Leaders move to servers with faster disks, and return when it has recovered.';

function corruptionProblems(pd: PdContext, { id }: StoreRow, name: string, link: string): Problem[] {
  const {
    corruptFiles = 0,
    quarantinedReplicas = 0,
    unrecoverableReplicas = 0,
  } = pd.cluster.stores.get(id)?.stats ?? {};
  if (unrecoverableReplicas > 0) {
    const what = `${name} has corrupt data in ${plural(unrecoverableReplicas, 'region')}, and no replica has an intact copy.`;
    const todo = `Reads of those keys fail. To list them, run: tessera ctl store scrub ${id}`;
    return [{ level: 'bad', what, todo, link }];
  }
  if (quarantinedReplicas > 0) {
    const what = `${name} is repairing ${plural(quarantinedReplicas, 'replica')} with corrupt data.`;
    return [{ level: 'warn', what, todo: 'Keep the other stores running, and check the disk of this store.', link }];
  }
  if (corruptFiles === 0) return [];
  const what = `${name} has found and replaced ${plural(corruptFiles, 'corrupt file')} since it started.`;
  return [{ level: 'warn', what, todo: `Check its disk, and run: tessera ctl store scrub ${id}`, link }];
}

function logLossProblems(
  { recoveringPeers: recovering, logLosses }: StoreReport,
  name: string,
  link: string,
): Problem[] {
  if (recovering > 0) {
    const what = `${name} may have lost raft log entries: ${plural(recovering, 'replica')} cannot vote yet.`;
    const todo = 'They recover automatically when all other replicas are reachable. Start any store that is down.';
    return [{ level: 'warn', what, todo, link }];
  }
  if (logLosses === 0) return [];
  const what = `${name} has recovered from a corrupt raft log or an older copy of its directory.`;
  return [{ level: 'info', what, todo: 'Its log names the cause. Check its disk.', link }];
}

function leavingProblem(name: string, { leaving, regions }: StoreRow, link: string): Problem {
  const { reasons = [], leftSeconds: left } = leaving ?? {};
  const hasProgress = left !== undefined || reasons.some(({ kind }) => kind === 'moving');
  const blocked = reasons.find(({ kind }) => kind !== 'moving' && !(hasProgress && kind === 'throttled'));
  const reason = blocked ?? reasons[0];
  const time = left === undefined ? '' : `, about ${span(left * 1000)} remaining`;
  return {
    level: blocked === undefined ? 'info' : 'warn',
    what: `${name} is being removed: ${plural(regions, 'region')} left${time}.`,
    todo:
      reason === undefined
        ? 'It is empty and will be removed shortly.'
        : `${plural(reason.regions, 'region')}: ${reason.why}.${reason.kind === 'disabled' ? ' Raise it in the settings.' : ''}`,
    link,
  };
}

function regionProblems(pd: PdContext, stores: readonly StoreRow[], found: Findings): Problem[] {
  const problems: Problem[] = [];
  const add = (level: Problem['level'], what: string, todo: string): void => {
    problems.push({ level, what, todo, link: '#/regions?state=troubled' });
  };
  if (found.lost > 0) {
    add(
      'bad',
      `${plural(found.lost, 'region')} cannot be read or written: a majority of the replicas is on unavailable stores.`,
      'Restart these stores. There is no other way to recover all of their data.',
    );
  }
  if (found.leaderless > 0 && pd.scheduling.prepared) {
    add(
      'warn',
      `${plural(found.leaderless, 'region')} did not report a leader.`,
      'If this lasts longer than a minute, check the stores.',
    );
  }
  const wanted = pd.scheduling.view(true).maxReplicas;
  const up = stores.filter(({ state }) => state === 'Up').length;
  const isAway = stores.some(({ state }) => state === 'Disconnected' || state === 'Down');
  if (up < wanted) {
    add(
      'warn',
      `${plural(up, 'store is', 'stores are')} up, but each region should have ${plural(wanted, 'replica')}.`,
      isAway
        ? 'Restart the unavailable stores, or add the same number of new ones.'
        : `Start ${plural(wanted - up, 'more store')}, or set replication.max-replicas to ${up}.`,
    );
  } else if (found.thin > 0) {
    add(
      'warn',
      `${plural(found.thin, 'region has', 'regions have')} too few replicas.`,
      'PD is adding the missing replicas.',
    );
  }
  const { holes } = found;
  if (holes > 0 && pd.scheduling.prepared) {
    add(
      'warn',
      `No known region covers ${plural(holes, 'key range')}.`,
      'If this lasts longer than a minute, check the stores.',
    );
  }
  return problems;
}

function placementProblems(pd: PdContext, { singleCopy, hostQuorums }: Findings): Problem[] {
  const view = pd.scheduling.view(true);
  const problems: Problem[] = [];
  const add = (what: string, todo: string): void => {
    problems.push({ level: 'warn', what, todo, link: '#/regions' });
  };
  const have = (regions: number): string => plural(regions, 'region has', 'regions have');
  if (view.isSingleProcess && singleCopy > 0) {
    add(
      `${have(singleCopy)} a single copy, because all stores run in one process. A disk failure loses data.`,
      'Start a store on another host, or set replication.max-replicas explicitly to replicate within the process.',
    );
  } else if (view.maxReplicas === 1 && singleCopy > 0) {
    add(`${have(singleCopy)} a single copy. A disk failure loses data.`, SINGLE_COPY_REMEDY);
  }
  for (const [host, regions] of hostQuorums) {
    add(
      `${have(regions)} a majority of the voters on host ${host}, and cannot be used while that host is down.`,
      'PD moves replicas as soon as a store on another host can take them. Add a host, or relax the placement rules.',
    );
  }
  // The host is known without a label.
  for (const label of view.defaultRule.locationLabels.filter((key) => key !== 'host')) {
    if (view.stores.length < 2 || view.stores.some((store) => labelOf(store, label) !== '')) continue;
    add(
      `No store has the location label “${label}”, so the label does not isolate replicas.`,
      `Correct replication.location-labels, or start the stores with --labels ${label}=VALUE.`,
    );
  }
  return problems;
}

function memberProblems({ group, memberId }: PdContext): Problem[] {
  return group.members.flatMap(({ name, clientUrls, memberId: id }): Problem[] => {
    const subject = `The placement driver “${name}” (${clientUrls.join(', ')})`;
    const disk = group.diskProblemOf(id);
    if (disk !== undefined) {
      return [
        { level: group.isHealthy(id) ? 'warn' : 'bad', what: `${subject} reports that ${disk}.`, todo: DISK_REMEDY },
      ];
    }
    if (id === memberId || group.isHealthy(id)) return [];
    const todo = 'Restart it. Without a majority of its members, PD cannot allocate timestamps.';
    return [{ level: 'warn', what: `${subject} is unreachable.`, todo }];
  });
}

type ServerNotices = readonly [name: string, notices: Notices | undefined];

/** Reports expiring certificates and settings that are not enforced. Servers with the same notice share one problem. */
async function noticeProblems(pd: PdContext, stores: readonly StoreRow[], work: WorkClass): Promise<Problem[]> {
  const servers: ServerNotices[] = [
    ...pd.group.members.map(
      ({ name, memberId }) =>
        [`PD “${name}”`, memberId === pd.memberId ? pd.notices.own : pd.notices.of(memberId)] as const,
    ),
    ...(await work.map(
      stores.filter(({ state }) => state !== 'Tombstone'),
      ({ id }) => [`store ${id}`, decodeStoreReport(pd.cluster.stores.get(id)?.stats?.opLatencies).notices] as const,
    )),
  ];
  const nowMs = pd.clock.wallMs();
  const found = servers.flatMap(([name, { expiries = [], unkept = [] } = {}]) => [
    ...expiries
      .filter(({ renewMs }) => nowMs >= renewMs)
      .map(({ type, expiresMs }) => ({
        name,
        level: nowMs >= expiresMs ? ('bad' as const) : ('warn' as const),
        before: type === 'ca' ? 'The CA certificate of' : 'The TLS certificate of',
        after:
          nowMs >= expiresMs ? ` expired ${span(nowMs - expiresMs)} ago.` : ` expires in ${span(expiresMs - nowMs)}.`,
        todo: `New connections fail once it has expired. ${type === 'ca' ? 'Rotate the CA' : 'Replace its files'}; no restart is needed.`,
      })),
    ...unkept.map(({ key, reason }) => ({
      name,
      level: 'warn' as const,
      before: `The setting ${key} is not enforced on`,
      after: '.',
      todo: `${reason} Remove or correct the setting to clear this problem.`,
    })),
  ]);
  const problems = [...Map.groupBy(found, ({ before, after }) => before + after).values()].flatMap((same) =>
    same.slice(0, 1).map(({ level, before, after, todo }) => ({
      level,
      what: `${before} ${names(same.map(({ name }) => name))}${after}`,
      todo,
    })),
  );
  const { length } = pd.group.members;
  return [
    ...abridged(problems, 'of certificates and settings'),
    ...encryptionProblems(servers.slice(0, length), servers.slice(length)),
    ...stallProblems(servers),
  ];
}

function encryptionProblems(members: readonly ServerNotices[], stores: readonly ServerNotices[]): Problem[] {
  const problems: Problem[] = [];
  const namesOf = (servers: readonly ServerNotices[]): string => names(servers.map(([name]) => name));
  const unencrypted = members.filter(([, notices]) => notices?.encryption?.isEnabled === false);
  if (unencrypted.length > 0 && stores.some(([, notices]) => notices?.encryption?.isEnabled)) {
    problems.push({
      level: 'warn',
      what: `Stores use encryption at rest, but the files of ${namesOf(unencrypted)} are not encrypted.`,
      todo: 'They contain the keys at which regions are split. Set security.encryption on each PD member, and restart the members one at a time.',
    });
  }
  const plaintextOf = ([, notices]: ServerNotices): number => notices?.encryption?.plaintextBytes ?? 0;
  const incomplete = [...members, ...stores].filter((server) => plaintextOf(server) > 0);
  if (incomplete.length > 0) {
    const bytes = incomplete.reduce((sum, server) => sum + plaintextOf(server), 0);
    problems.push({
      level: 'info',
      what: `${Math.ceil(bytes / 2 ** 20)} MiB of data files on ${namesOf(incomplete)} are not encrypted yet.`,
      todo: 'Run "tessera ctl store compact all". A PD member encrypts its files automatically, and logs why it cannot.',
    });
  }
  return problems;
}

function names(all: readonly string[]): string {
  return all.slice(0, NAMES_MAX).join(', ') + (all.length > NAMES_MAX ? ` and ${all.length - NAMES_MAX} more` : '');
}

function quotaProblems({ storage, settings }: PdContext): Problem[] {
  const share = storage.log.state.kv.liveBytes / settings.current['quota-backend-bytes'];
  if (share < QUOTA_SHARE_MAX) return [];
  return [
    {
      level: 'warn',
      what: `The keys in PD's etcd API use ${Math.floor(share * 100)} % of its quota. At the quota, TiDB cannot run DDL.`,
      todo: 'Delete keys that are no longer needed, or raise quota-backend-bytes on all members and restart them.',
    },
  ];
}

/** Reports GC barriers that have blocked garbage collection for a long time. */
function barrierProblems(pd: PdContext): Problem[] {
  const nowMs = pd.clock.wallMs();
  const { gc, settings } = pd;
  const barriers = [undefined, ...gc.keyspacesWithOwnGc()].flatMap((scope) => gc.state(scope).barriers);
  return barriers.flatMap(({ id, ts }): Problem[] => {
    const ageMs = nowMs - physicalMsOf(ts);
    if (isClientHold(id) && ageMs > settings.current['gc.life-time']) {
      return [
        {
          level: ageMs < OLD_HOLD_MS ? 'info' : 'warn',
          what: `The client “${id}” holds MVCC garbage collection back for work that began ${span(ageMs)} ago.`,
          todo: 'Let it finish, or look for a transaction or an iterator that was left open. gc.max-wait-time and the option maxGcHoldMs limit the hold.',
        },
      ];
    }
    if (ageMs < OLD_BARRIER_MS) return [];
    return [
      {
        level: 'warn',
        what: `“${id}” has blocked MVCC garbage collection for ${span(ageMs)}.`,
        todo: 'Stop that backup, change feed or transaction if it is no longer needed.',
      },
    ];
  });
}

/** Shorter stalls are only in the log and the metrics. This is a quarter of the shortest election timeout. */
const NOTABLE_STALL_MS = 250;
const STALL_TEXTS: Readonly<Record<RecentStalls['cause'], readonly [reason: string, todo: string]>> = {
  code: ["in Tessera's code", 'Search the log for "stalled", which shows the stack. Report it if it recurs.'],
  gc: [
    "in V8's garbage collector",
    'Raise the memory limit if it is nearly reached, or spread the regions over more stores.',
  ],
  system: [
    'because the system did not run it',
    'Check the machine for other load, a CPU limit, swapping and suspension.',
  ],
};

/** A stall is over when it is reported, so it is no reason to fail a health check. */
function stallProblems(servers: readonly ServerNotices[]): Problem[] {
  const found = servers.flatMap(([name, { stalls = [] } = {}]) =>
    stalls.filter(({ longestMs }) => longestMs >= NOTABLE_STALL_MS).map((stall) => ({ name, ...stall })),
  );
  return [...Map.groupBy(found, ({ cause }) => cause)].map(([cause, same]) => {
    const [reason, todo] = STALL_TEXTS[cause];
    const times = plural(
      same.reduce((sum, { count }) => sum + count, 0),
      'time',
    );
    const longestMs = Math.max(...same.map((stall) => stall.longestMs));
    const what = `The event loop of ${names(same.map(({ name }) => name))} stalled ${reason}: ${times} in the last ten minutes, for up to ${longestMs} ms.`;
    return { level: 'info', what, todo };
  });
}
