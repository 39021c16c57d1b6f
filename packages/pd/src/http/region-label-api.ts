/** HTTP routes for the labels of key ranges. Paths and responses follow TiKV PD (`server/api/region_label.go`). */
import { nameHint } from '@tessera/base';
import * as keyspacepb from '@tessera/proto/keyspacepb';
import { keyspaceIdOf } from '../cluster/keyspaces.ts';
import type { PdContext } from '../context.ts';
import { Fields } from '../placement/fields.ts';
import { type LabelRule, labelRuleJson, readLabelRule } from '../placement/region-labels.ts';
import { HttpError, type RouteRequest, type Routes, rawResponse, withErrorStatus } from '../port/router.ts';
import { keyspaceBoundaries } from '../schedule/key-boundaries.ts';
import { needCluster } from './cluster-api.ts';
import { V1 } from './member-api.ts';
import { regionParam } from './region-api.ts';
import { statusOfRuleError } from './rule-api.ts';

const PATH = `${V1}/config/region-label`;
const KEYSPACE_RULE = 'keyspaces/';

/** TiKV PD stores the ranges of a keyspace as a label rule. Here the rule is derived from the keyspace ID. */
function keyspaceRule(id: number): LabelRule {
  const [rawStart = '', rawEnd = '', txnStart = '', txnEnd = ''] = keyspaceBoundaries(id);
  const label = { key: 'id', value: String(id), ttl: '', startAt: '', untilWallMs: Number.POSITIVE_INFINITY };
  const ranges = [
    { startKey: rawStart, endKey: rawEnd },
    { startKey: txnStart, endKey: txnEnd },
  ];
  return { id: `${KEYSPACE_RULE}${id}`, index: 0, labels: [label], ranges };
}

function keyspaceRules(pd: PdContext): LabelRule[] {
  return pd.keyspaces
    .all()
    .filter(({ state }) => state !== keyspacepb.KeyspaceState.TOMBSTONE)
    .map((meta) => keyspaceRule(keyspaceIdOf(meta)));
}

export function registerRegionLabelApi(routes: Routes, pd: PdContext): void {
  const router = withErrorStatus(routes, statusOfRuleError);
  const { regionLabels } = pd;
  const all = (): readonly LabelRule[] => {
    needCluster(pd);
    const kept = regionLabels.all();
    return [...kept, ...keyspaceRules(pd).filter(({ id }) => !kept.some((rule) => rule.id === id))];
  };
  const read = (json: unknown): LabelRule => readLabelRule(json, pd.clock.wallMs());
  router.on('GET', `${PATH}/rules`, () => all().map(labelRuleJson));
  router.on('GET', `${PATH}/rules/ids`, (request) => {
    const ids = request.json();
    if (!Array.isArray(ids)) throw new HttpError(400, 'the body must be a list of ids');
    const rules = all();
    return ids.flatMap((id) => rules.filter((rule) => rule.id === id)).map(labelRuleJson);
  });
  router.on('PATCH', `${PATH}/rules`, async (request) => {
    needCluster(pd);
    const fields = new Fields(request.json(), 'a patch');
    await regionLabels.patch(fields.list('sets').map(read), fields.texts('deletes'));
    return 'Update region label rules successfully.';
  });
  router.on('POST', `${PATH}/rule`, async (request) => {
    needCluster(pd);
    await regionLabels.patch([read(request.json())], []);
    return 'Update region label rule successfully.';
  });
  router.on('GET', `${PATH}/rule/{id}`, ({ params }) => {
    const rule = all().find(({ id }) => id === params['id']);
    if (rule === undefined) {
      const hint = nameHint(
        params['id'] ?? '',
        all().map(({ id }) => id),
        'rules',
      );
      throw new HttpError(404, `region label rule ${params['id']} not found; ${hint}`);
    }
    return labelRuleJson(rule);
  });
  router.on('DELETE', `${PATH}/rule/{id}`, async ({ params }) => {
    needCluster(pd);
    const id = params['id'] ?? '';
    if (regionLabels.get(id) === undefined) {
      throw new HttpError(404, `[PD:region:ErrRegionRuleNotFound]region label rule not found for id ${id}`);
    }
    await regionLabels.patch([], [id]);
    // TiKV PD also responds with plain text here.
    return rawResponse({ status: 200, body: 'Delete rule successfully.' });
  });
  registerLabelsOfRegion(router, pd);
}

function registerLabelsOfRegion(router: Routes, pd: PdContext): void {
  const labelsOf = (request: RouteRequest): ReadonlyMap<string, string> => {
    needCluster(pd);
    return pd.regionLabels.labelsOf(regionParam(pd, request));
  };
  router.on(
    'GET',
    `${V1}/region/id/{id}/label/{key}`,
    (request) => labelsOf(request).get(request.params['key'] ?? '') ?? '',
  );
  router.on('GET', `${V1}/region/id/{id}/labels`, (request) =>
    [...labelsOf(request)].map(([key, value]) => ({ key, value })),
  );
}
