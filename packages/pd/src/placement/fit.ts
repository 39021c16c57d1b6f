/**
 * Assigns the peers of a region to its rules. Assignments are compared rule by rule, by the number of peers and then by
 * the number of peers in the wanted role. Among equal ones, the assignment with the better isolation wins.
 */
import * as metapb from '@tessera/proto/metapb';
import type { RegionInfo } from '../cluster/region-info.ts';
import { downSeconds, isLearner, isPending } from '../cluster/region-peers.ts';
import type { StoreView } from '../cluster/store-view.ts';
import { spread } from './distance.ts';
import { mismatch, type Rule, type RuleRole } from './rule.ts';

export interface RuleFit {
  readonly rule: Rule;
  readonly peers: readonly metapb.Peer[];
  /** The peers whose role differs from the one that the rule requires. */
  readonly misfits: readonly metapb.Peer[];
  readonly isolation: number;
}

export interface RegionFit {
  readonly fits: readonly RuleFit[];
  /** The peers that no rule requires. */
  readonly orphans: readonly metapb.Peer[];
}

interface Seated {
  readonly peer: metapb.Peer;
  readonly store: StoreView;
}

/** Maximum number of peer combinations tried per rule. The search is exhaustive for up to a dozen peers. */
const MAX_CHOICES = 1000;

export function fitRegion(
  region: RegionInfo,
  rules: readonly Rule[],
  storeOf: (id: number) => StoreView | undefined,
): RegionFit {
  const peers = [...region.meta.peers].sort((a, b) => health(region, b.id) - health(region, a.id) || a.id - b.id);
  const seated: Seated[] = [];
  for (const peer of peers) {
    const store = storeOf(peer.storeId);
    if (store !== undefined) seated.push({ peer, store });
  }
  const fits = divide(region, rules, 0, seated);
  const used = new Set(fits.flatMap((fit) => fit.peers.map(({ id }) => id)));
  return { fits, orphans: peers.filter(({ id }) => !used.has(id)) };
}

function health(region: RegionInfo, peerId: number): number {
  if (downSeconds(region, peerId) > 0) return 0;
  return isPending(region, peerId) ? 1 : 2;
}

function divide(region: RegionInfo, rules: readonly Rule[], index: number, free: readonly Seated[]): RuleFit[] {
  const rule = rules[index];
  if (rule === undefined) return [];
  const candidates = free.filter(({ store }) => mismatch(store, rule.labelConstraints) === undefined);
  let best: RuleFit[] | undefined;
  let left = MAX_CHOICES;
  for (const chosen of choices(candidates, Math.min(rule.count, candidates.length))) {
    if (left-- === 0) break;
    const fit = fitOf(region, rule, chosen);
    if (best !== undefined && compareFits(fit, best[0] as RuleFit) < 0) continue;
    const rest = divide(
      region,
      rules,
      index + 1,
      free.filter((each) => !chosen.includes(each)),
    );
    const all = [fit, ...rest];
    if (best === undefined || compareAll(all, best) > 0) best = all;
  }
  return best ?? [];
}

function* choices(from: readonly Seated[], count: number, start = 0): Generator<readonly Seated[], void, undefined> {
  if (count === 0) {
    yield [];
    return;
  }
  for (let i = start; i + count <= from.length; i++) {
    for (const rest of choices(from, count - 1, i + 1)) yield [from[i] as Seated, ...rest];
  }
}

function fitOf(region: RegionInfo, rule: Rule, chosen: readonly Seated[]): RuleFit {
  const peers = chosen.map(({ peer }) => peer);
  return {
    rule,
    peers,
    misfits: peers.filter((peer) => !hasRole(region, peer, rule.role)),
    isolation: spread(
      chosen.map(({ store }) => store),
      rule.locationLabels,
    ),
  };
}

function hasRole(region: RegionInfo, peer: metapb.Peer, role: RuleRole): boolean {
  const leads = peer.id === region.leader?.id;
  if (role === 'leader') return leads;
  if (role === 'learner') return isLearner(peer);
  return !isLearner(peer) && (role === 'voter' || !leads);
}

function compareFits(a: RuleFit, b: RuleFit): number {
  return a.peers.length - b.peers.length || b.misfits.length - a.misfits.length;
}

function compareAll(a: readonly RuleFit[], b: readonly RuleFit[]): number {
  for (const [i, fit] of a.entries()) {
    const order = compareFits(fit, b[i] as RuleFit);
    if (order !== 0) return order;
  }
  // Isolation comes last, so that spreading the peers of one rule never takes a peer that a later rule needs.
  for (const [i, fit] of a.entries()) {
    const order = fit.isolation - (b[i] as RuleFit).isolation;
    if (order !== 0) return order;
  }
  return 0;
}

export function isSatisfied({ fits, orphans }: RegionFit): boolean {
  return (
    fits.length > 0 &&
    orphans.length === 0 &&
    fits.every(({ rule, peers, misfits }) => peers.length === rule.count && misfits.length === 0)
  );
}

/**
 * Whether the rules would be met as well if this voter were the leader. A voter that only stands in for a missing one
 * does not lead while a regular voter can, because the rule checker would move the leader back.
 */
export function allowsLeader(
  region: RegionInfo,
  rules: readonly Rule[],
  storeId: number,
  storeOf: (id: number) => StoreView | undefined,
): boolean {
  const leader = region.meta.peers.find((peer) => peer.storeId === storeId);
  if (leader === undefined || leader.role === metapb.PeerRole.Learner) return false;
  const now = fitRegion(region, rules, storeOf);
  const { fits } = fitRegion({ ...region, leader }, rules, storeOf);
  const regular = fits.flatMap(({ rule, peers }) => (rule.role === 'voter' || rule.role === 'leader' ? peers : []));
  if (!regular.includes(leader) && regular.some((peer) => !isLearner(peer))) return false;
  return compareAll(fits, now.fits) >= 0;
}
