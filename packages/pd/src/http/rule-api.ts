/**
 * HTTP routes for placement rules, rule groups and bundles. Paths and responses follow TiKV PD (`server/api/rule.go`).
 */
import { fromHex, latin1, nameHint } from '@tessera/base';
import type * as metapb from '@tessera/proto/metapb';
import type { RegionInfo } from '../cluster/region-info.ts';
import type { PdContext } from '../context.ts';
import { Fields, RuleError } from '../placement/fields.ts';
import { fitRegion } from '../placement/fit.ts';
import {
  bundleJson,
  DEFAULT_GROUP,
  DEFAULT_RULE,
  type GroupBundle,
  groupJson,
  mismatch,
  type Rule,
  type RuleContext,
  readBundle,
  readGroup,
  readRule,
  ruleJson,
} from '../placement/rule.ts';
import type { RuleSet } from '../placement/rule-set.ts';
import type { RuleDraft } from '../placement/rule-store.ts';
import { HttpError, type RouteRequest, type Routes, withCheck, withErrorStatus } from '../port/router.ts';
import { V1 } from './member-api.ts';
import { peerJson } from './shapes.ts';

const RULES = `${V1}/config/rules`;
const RULE = `${V1}/config/rule`;
const GROUP = `${V1}/config/rule_group`;
const BUNDLE = `${V1}/config/placement-rule`;

export function registerRuleApi(routes: Routes, pd: PdContext): void {
  const router = withCheck(withErrorStatus(routes, statusOfRuleError), () => {
    if (!pd.settings.current['replication.enable-placement-rules']) {
      throw new HttpError(412, '[PD:placement:ErrPlacementDisabled]placement rules feature is disabled');
    }
  });
  registerQueries(router, pd);
  registerRules(router, pd);
  registerGroups(router, pd);
  registerBundles(router, pd);
}

function setOf(pd: PdContext): RuleSet {
  return pd.placementRules.current;
}

/** Returns the status of a rule error, as in TiKV PD: 400 for an invalid rule, and 500 for an invalid set of rules. */
export function statusOfRuleError(error: unknown): number | undefined {
  if (!(error instanceof RuleError)) return undefined;
  return error.code === 'PD:placement:ErrBuildRuleList' ? 500 : 400;
}

function ruleContextOf(pd: PdContext, groupId?: string): RuleContext {
  return { keyType: pd.settings.current['pd-server.key-type'], groupId };
}

/** Rejects a rule that matches no store, which usually indicates a mistyped label. */
function checked(pd: PdContext, rule: Rule): Rule {
  const stores = pd.cluster.stores.views();
  if (stores.length === 0 || stores.some((store) => mismatch(store, rule.labelConstraints) === undefined)) return rule;
  throw new RuleError(
    'PD:placement:ErrRuleContent',
    `invalid rule content, rule '${rule.id}' from rule group '${rule.groupId}' can not match any store`,
  );
}

function regionOf(pd: PdContext, { params }: RouteRequest): RegionInfo {
  const text = params['region'] ?? '';
  if (!/^\d{1,16}$/.test(text)) throw new HttpError(400, '[PD:region:ErrRegionInvalidID]invalid region id');
  const region = pd.cluster.regions.tree.byId(Number(text));
  if (region === undefined) throw new HttpError(404, `[PD:region:ErrRegionNotFound]region ${text} not found`);
  return region;
}

function registerQueries(router: Routes, pd: PdContext): void {
  router.on('GET', RULES, () => setOf(pd).listed().map(ruleJson));
  router.on('GET', `${RULES}/group/{group}`, ({ params }) =>
    setOf(pd)
      .ofGroup(params['group'] ?? '')
      .map(ruleJson),
  );
  router.on('GET', `${RULES}/region/{region}`, (request) => setOf(pd).applied(regionOf(pd, request)).map(ruleJson));
  router.on('GET', `${RULES}/region/{region}/detail`, (request) => fitJson(pd, regionOf(pd, request)));
  router.on('GET', `${RULES}/key/{key}`, ({ params }) => {
    const key = fromHex(params['key'] ?? '');
    if (key === undefined)
      throw new HttpError(400, `[PD:placement:ErrKeyFormat]key should be in hex format, ${params['key']}`);
    return setOf(pd).ofKey(latin1(key)).map(ruleJson);
  });
  router.on('GET', `${RULE}/{group}/{id}`, ({ params }) => {
    const rule = setOf(pd).get(params['group'] ?? '', params['id'] ?? '');
    if (rule === undefined) throw new HttpError(404, '[PD:placement:ErrRuleNotFound]rule not found');
    return ruleJson(rule);
  });
}

function fitJson(pd: PdContext, region: RegionInfo): Record<string, unknown> {
  const stores = new Map(pd.cluster.stores.views().map((store) => [store.id, store]));
  const { fits, orphans } = fitRegion(region, setOf(pd).applied(region), (id) => stores.get(id));
  const list = (peers: readonly metapb.Peer[]): unknown => (peers.length === 0 ? null : peers.map(peerJson));
  return {
    'rule-fits': fits.map(({ rule, peers, misfits, isolation }) => ({
      rule: ruleJson(rule),
      peers: list(peers),
      'peers-different-role': list(misfits),
      'isolation-score': isolation,
      'witness-score': 0,
    })),
    'orphan-peers': list(orphans),
  };
}

/** The count of the default rule is `max-replicas`. Change that setting first, which also updates the rule. */
async function setRules(pd: PdContext, rules: readonly Rule[]): Promise<void> {
  for (const rule of rules) {
    const isDefault = rule.groupId === DEFAULT_GROUP && rule.id === DEFAULT_RULE;
    if (isDefault && rule.count !== pd.settings.lasting['replication.max-replicas'])
      await pd.settings.change({ 'replication.max-replicas': rule.count });
  }
  await pd.placementRules.change((draft) => {
    for (const rule of rules) draft.set(rule);
  });
}

function listOf(request: RouteRequest): readonly unknown[] {
  const body = request.json();
  if (!Array.isArray(body)) throw new HttpError(400, 'the body must be a list');
  return body;
}

function registerRules(router: Routes, pd: PdContext): void {
  const read = (json: unknown): Rule => checked(pd, readRule(json, ruleContextOf(pd)));
  router.on('POST', RULES, async (request) => {
    await setRules(pd, listOf(request).map(read));
    return 'Update rules successfully.';
  });
  router.on('POST', RULE, async (request) => {
    await setRules(pd, [read(request.json())]);
    return 'Update rule successfully.';
  });
  router.on('DELETE', `${RULE}/{group}/{id}`, async ({ params }) => {
    const { group, id } = params;
    await pd.placementRules.change((draft) => draft.delete((rule) => rule.groupId === group && rule.id === id));
    return 'Delete rule successfully.';
  });
  router.on('POST', `${RULES}/batch`, async (request) => {
    const operations = listOf(request).map((json) => operationOf(json, read));
    await pd.placementRules.change((draft) => {
      for (const operate of operations) operate(draft);
    });
    return 'Batch operations successfully.';
  });
}

/** Parses one operation of a batch: a rule with `action` add, or the IDs of a rule with `action` del. */
function operationOf(json: unknown, read: (json: unknown) => Rule): (draft: RuleDraft) => void {
  const fields = new Fields(json, 'an operation');
  const action = fields.text('action');
  if (action === 'add') {
    const rule = read(json);
    return (draft) => draft.set(rule);
  }
  if (action !== 'del') throw new HttpError(400, `unknown action ${JSON.stringify(action)}, need add or del`);
  const [groupId, id, byPrefix] = [fields.text('group_id'), fields.text('id'), fields.flag('delete_by_id_prefix')];
  return (draft) =>
    draft.delete((rule) => rule.groupId === groupId && (byPrefix ? rule.id.startsWith(id) : rule.id === id));
}

function registerGroups(router: Routes, pd: PdContext): void {
  router.on('GET', `${V1}/config/rule_groups`, () => setOf(pd).groups().map(groupJson));
  router.on('GET', `${GROUP}/{id}`, ({ params }) => {
    const group = setOf(pd).group(params['id'] ?? '');
    if (group === undefined) {
      const hint = nameHint(
        params['id'] ?? '',
        setOf(pd)
          .groups()
          .map(({ id }) => id),
        'rule groups',
      );
      throw new HttpError(404, `rule group ${params['id']} not found; ${hint}`);
    }
    return groupJson(group);
  });
  router.on('POST', GROUP, async (request) => {
    const group = readGroup(request.json());
    await pd.placementRules.change((draft) => draft.setGroup(group));
    return 'Update rule group successfully.';
  });
  router.on('DELETE', `${GROUP}/{id}`, async ({ params }) => {
    const id = params['id'] ?? '';
    await pd.placementRules.change((draft) => draft.setGroup({ id, index: 0, override: false }));
    return 'Delete rule group successfully.';
  });
}

function registerBundles(router: Routes, pd: PdContext): void {
  const read = (json: unknown, groupId?: string): GroupBundle => {
    const bundle = readBundle(json, ruleContextOf(pd, groupId));
    for (const rule of bundle.rules) checked(pd, rule);
    return bundle;
  };
  /** Replaces the matching groups with the bundles. */
  const replace = (matches: (groupId: string) => boolean, bundles: readonly GroupBundle[]): Promise<void> =>
    pd.placementRules.change((draft) => {
      draft.delete(({ groupId }) => matches(groupId));
      for (const id of [...draft.groups.keys()]) if (matches(id)) draft.groups.delete(id);
      for (const bundle of bundles) {
        draft.setGroup(bundle);
        for (const rule of bundle.rules) draft.set(rule);
      }
    });
  router.on('GET', BUNDLE, () => setOf(pd).bundles().map(bundleJson));
  router.on('POST', BUNDLE, async (request) => {
    const bundles = listOf(request).map((json) => read(json));
    const named = new Set(bundles.map(({ id }) => id));
    await replace((id) => !request.query.has('partial') || named.has(id), bundles);
    return 'Update rules and groups successfully.';
  });
  router.on('GET', `${BUNDLE}/{group}`, ({ params }) => {
    const id = params['group'] ?? '';
    const { index, override } = setOf(pd).group(id) ?? { index: 0, override: false };
    return bundleJson({ id, index, override, rules: setOf(pd).ofGroup(id) });
  });
  router.on('POST', `${BUNDLE}/{group}`, async (request) => {
    const id = request.params['group'] ?? '';
    const body = request.json();
    const named = new Fields(body, 'a rule bundle').text('group_id') || id;
    if (named !== id) throw new HttpError(400, `group id ${named} does not match request URI ${id}`);
    await replace((each) => each === id, [read(body, id)]);
    return 'Update group and rules successfully.';
  });
  router.on('DELETE', `${BUNDLE}/{group}`, async ({ params, query }) => {
    const group = params['group'] ?? '';
    const matches = query.has('regexp') ? patternOf(group) : (id: string) => id === group;
    await replace(matches, []);
    return 'Delete group and rules successfully.';
  });
}

function patternOf(text: string): (id: string) => boolean {
  try {
    const pattern = new RegExp(text);
    return (id) => pattern.test(id);
  } catch (error) {
    throw new HttpError(500, `error parsing regexp: ${(error as Error).message}`);
  }
}
