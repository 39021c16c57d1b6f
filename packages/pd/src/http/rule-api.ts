/**
 * HTTP routes for placement rules, rule groups and bundles. Paths and responses follow TiKV PD (`server/api/rule.go`).
 */
import { fromHex, latin1 } from '@tessera/base';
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
import { HttpError, type RouteHandler, type RouteRequest, type Router } from '../port/router.ts';
import { needCluster, V1 } from './cluster-api.ts';
import { peerJson } from './shapes.ts';

const RULES = `${V1}/config/rules`;
const RULE = `${V1}/config/rule`;
const GROUP = `${V1}/config/rule_group`;
const BUNDLE = `${V1}/config/placement-rule`;

export function registerRuleApi(router: Router, pd: PdContext): void {
  /** Registers a route that fails while placement rules are disabled. */
  const on = (method: string, path: string, handler: RouteHandler): void => {
    router.on(method, path, (request) => {
      needCluster(pd);
      if (!pd.settings.current['replication.enable-placement-rules']) {
        throw new HttpError(412, '[PD:placement:ErrPlacementDisabled]placement rules feature is disabled');
      }
      return handler(request);
    });
  };
  registerQueries(on, pd);
  registerRules(on, pd);
  registerGroups(on, pd);
  registerBundles(on, pd);
}

type On = (method: string, path: string, handler: RouteHandler) => void;

function setOf(pd: PdContext): RuleSet {
  return pd.placementRules.current;
}

/**
 * Converts rule errors to HTTP errors as TiKV PD does: 400 for an invalid rule, and 500 for an invalid set of rules.
 */
export async function granted<T>(change: () => T | Promise<T>): Promise<T> {
  try {
    return await change();
  } catch (error) {
    if (!(error instanceof RuleError)) throw error;
    throw new HttpError(error.message.startsWith('[PD:placement:ErrBuildRuleList]') ? 500 : 400, error.message);
  }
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

function registerQueries(on: On, pd: PdContext): void {
  on('GET', RULES, () => setOf(pd).listed().map(ruleJson));
  on('GET', `${RULES}/group/{group}`, ({ params }) =>
    setOf(pd)
      .ofGroup(params['group'] ?? '')
      .map(ruleJson),
  );
  on('GET', `${RULES}/region/{region}`, (request) => setOf(pd).applied(regionOf(pd, request)).map(ruleJson));
  on('GET', `${RULES}/region/{region}/detail`, (request) => fitJson(pd, regionOf(pd, request)));
  on('GET', `${RULES}/key/{key}`, ({ params }) => {
    const key = fromHex(params['key'] ?? '');
    if (key === undefined)
      throw new HttpError(400, `[PD:placement:ErrKeyFormat]key should be in hex format, ${params['key']}`);
    return setOf(pd).ofKey(latin1(key)).map(ruleJson);
  });
  on('GET', `${RULE}/{group}/{id}`, ({ params }) => {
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

function registerRules(on: On, pd: PdContext): void {
  const read = (json: unknown): Rule => checked(pd, readRule(json, ruleContextOf(pd)));
  on('POST', RULES, async (request) => {
    const body = listOf(request);
    await granted(() => setRules(pd, body.map(read)));
    return 'Update rules successfully.';
  });
  on('POST', RULE, async (request) => {
    const body = request.json();
    await granted(() => setRules(pd, [read(body)]));
    return 'Update rule successfully.';
  });
  on('DELETE', `${RULE}/{group}/{id}`, async ({ params }) => {
    const { group, id } = params;
    await granted(() =>
      pd.placementRules.change((draft) => draft.delete((rule) => rule.groupId === group && rule.id === id)),
    );
    return 'Delete rule successfully.';
  });
  on('POST', `${RULES}/batch`, async (request) => {
    const body = listOf(request);
    await granted(async () => {
      const operations = body.map((json) => operationOf(json, read));
      await pd.placementRules.change((draft) => {
        for (const operate of operations) operate(draft);
      });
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

function registerGroups(on: On, pd: PdContext): void {
  on('GET', `${V1}/config/rule_groups`, () => setOf(pd).groups().map(groupJson));
  on('GET', `${GROUP}/{id}`, ({ params }) => {
    const group = setOf(pd).group(params['id'] ?? '');
    if (group === undefined) throw new HttpError(404, `rule group ${params['id']} not found`);
    return groupJson(group);
  });
  on('POST', GROUP, async (request) => {
    const body = request.json();
    await granted(() => {
      const group = readGroup(body);
      return pd.placementRules.change((draft) => draft.setGroup(group));
    });
    return 'Update rule group successfully.';
  });
  on('DELETE', `${GROUP}/{id}`, async ({ params }) => {
    const id = params['id'] ?? '';
    await granted(() => pd.placementRules.change((draft) => draft.setGroup({ id, index: 0, override: false })));
    return 'Delete rule group successfully.';
  });
}

function registerBundles(on: On, pd: PdContext): void {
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
  on('GET', BUNDLE, () => setOf(pd).bundles().map(bundleJson));
  on('POST', BUNDLE, async (request) => {
    const body = listOf(request);
    await granted(() => {
      const bundles = body.map((json) => read(json));
      const named = new Set(bundles.map(({ id }) => id));
      return replace((id) => !request.query.has('partial') || named.has(id), bundles);
    });
    return 'Update rules and groups successfully.';
  });
  on('GET', `${BUNDLE}/{group}`, ({ params }) => {
    const id = params['group'] ?? '';
    const { index, override } = setOf(pd).group(id) ?? { index: 0, override: false };
    return bundleJson({ id, index, override, rules: setOf(pd).ofGroup(id) });
  });
  on('POST', `${BUNDLE}/{group}`, async (request) => {
    const id = request.params['group'] ?? '';
    const body = request.json();
    await granted(() => {
      const named = new Fields(body, 'a rule bundle').text('group_id') || id;
      if (named !== id) throw new HttpError(400, `group id ${named} does not match request URI ${id}`);
      return replace((each) => each === id, [read(body, id)]);
    });
    return 'Update group and rules successfully.';
  });
  on('DELETE', `${BUNDLE}/{group}`, async ({ params, query }) => {
    const group = params['group'] ?? '';
    const matches = query.has('regexp') ? patternOf(group) : (id: string) => id === group;
    await granted(() => replace(matches, []));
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
