/**
 * HTTP routes for affinity groups. Paths and responses follow TiKV PD (`server/apiv2/handlers/affinity.go`). Keys are
 * Base64, which is how Go encodes bytes in JSON.
 */
import { type KeyRange, latin1 } from '@tessera/base';
import type { PdContext } from '../context.ts';
import { affinityError, content, notFound } from '../placement/affinity-groups.ts';
import { Fields, RuleError } from '../placement/fields.ts';
import { HttpError, type Routes, withErrorStatus } from '../port/router.ts';
import { liesRight } from '../schedule/checkers/affinity-checker.ts';
import { V2 } from './member-api.ts';

const PATH = `${V2}/affinity-groups`;
const ID = /^[-A-Za-z0-9_]{1,64}$/;

function checkedId(id: string): string {
  if (ID.test(id)) return id;
  const rule =
    'should contain only letters (a-z, A-Z), numbers (0-9), hyphens (-) and underscores (_), and be 1-64 characters long';
  throw affinityError('ErrInvalidGroupID', `invalid group id ${id}: ${rule}`);
}

function keyOf(fields: Fields, name: string): string {
  const text = fields.text(name);
  const bytes = Buffer.from(text, 'base64');
  if (bytes.toString('base64') !== text) throw new HttpError(400, `${name} must be Base64`);
  return latin1(bytes);
}

function rangesOf(fields: Fields, missing: string): KeyRange<string>[] {
  const ranges = fields.list('ranges').map((json): KeyRange<string> => {
    const range = new Fields(json, 'a key range');
    const [startKey, endKey] = [keyOf(range, 'start_key'), keyOf(range, 'end_key')];
    if ((startKey === '') !== (endKey === '')) {
      throw content('key range must have both start_key and end_key, or both empty for entire key space');
    }
    if (endKey !== '' && startKey >= endKey) throw content('start_key must be less than end_key');
    return { startKey, endKey };
  });
  if (ranges.length === 0) throw content(missing);
  return ranges;
}

/** Collects the ranges by group. A group may appear several times. */
function changesOf(body: Fields, name: string): Map<string, KeyRange<string>[]> {
  const changes = new Map<string, KeyRange<string>[]>();
  for (const json of body.list(name)) {
    const fields = new Fields(json, 'a change');
    const id = checkedId(fields.text('id'));
    changes.set(id, [...(changes.get(id) ?? []), ...rangesOf(fields, 'no key ranges provided')]);
  }
  return changes;
}

function flag(value: string | null, name: string): boolean {
  if (value === null) return false;
  if (!/^(true|false|1|0|t|f)$/i.test(value)) throw new HttpError(400, `invalid argument for ${name}: ${value}`);
  return /^[t1]/i.test(value);
}

/** Returns a group in TiKV PD's JSON format. Its regions are counted on each call. */
function stateOf({ affinity, cluster }: PdContext, id: string): Record<string, unknown> | undefined {
  const group = affinity.get(id);
  if (group === undefined) return undefined;
  const ranges = affinity.rangesOf(id);
  let [regions, right] = [0, 0];
  for (const { startKey, endKey } of ranges) {
    for (const region of cluster.regions.tree.scan(startKey)) {
      if (endKey !== '' && (region.endKey === '' || region.endKey > endKey)) break;
      if (region.startKey < startKey) continue;
      regions++;
      if (group.gathers && liesRight(region, group)) right++;
    }
  }
  const phase =
    ranges.length === 0 || !group.gathers ? 'pending' : right > 0 && right === regions ? 'stable' : 'preparing';
  const placed =
    group.leaderStore === 0 ? {} : { leader_store_id: group.leaderStore, voter_store_ids: group.voterStores };
  return {
    id,
    create_timestamp: affinity.createdSeconds(id),
    ...placed,
    phase,
    range_count: ranges.length,
    region_count: regions,
    affinity_region_count: right,
  };
}

const STATUS: readonly (readonly [string, number])[] = [
  ['ErrAffinityGroupNotFound', 404],
  ['ErrAffinityGroupExist', 409],
];

export function registerAffinityApi(routes: Routes, pd: PdContext): void {
  const { affinity } = pd;
  const router = withErrorStatus(routes, (error) =>
    error instanceof RuleError ? (STATUS.find(([code]) => error.code.endsWith(code))?.[1] ?? 400) : undefined,
  );
  const shown = (ids: Iterable<string>): unknown => ({
    affinity_groups: Object.fromEntries([...ids].map((id) => [id, stateOf(pd, id)])),
  });
  router.on('GET', PATH, ({ query }) => {
    const wanted = query
      .getAll('ids')
      .map((id) => id.trim())
      .filter((id) => id !== '')
      .map(checkedId);
    return shown(wanted.length === 0 ? affinity.ids() : new Set(wanted.filter((id) => affinity.get(id) !== undefined)));
  });
  router.on('GET', `${PATH}/{id}`, ({ params }) => {
    const id = checkedId(params['id'] ?? '');
    const state = stateOf(pd, id);
    if (state === undefined) throw notFound(id);
    return state;
  });
  router.on('POST', PATH, async (request) => {
    const body = new Fields(request.json(), 'the body');
    if (request.query.has('delete')) {
      const ids = body.texts('ids').map(checkedId);
      if (ids.length === 0) throw affinityError('ErrEmptyRequest', 'no group ids provided');
      await affinity.remove(ids, body.flag('force'));
      return { deleted: ids };
    }
    const groups = body.entries('affinity_groups');
    if (groups.length === 0) throw content('no affinity groups provided');
    const wanted = groups.map(([id, json]): [string, KeyRange<string>[]] => [
      checkedId(id),
      rangesOf(new Fields(json, 'an affinity group'), `no key ranges provided for group ${id}`),
    ]);
    await affinity.create(new Map(wanted), flag(request.query.get('skip_exist_check'), 'skip_exist_check'));
    return shown(wanted.map(([id]) => id));
  });
  router.on('PATCH', PATH, async (request) => {
    const body = new Fields(request.json(), 'the body');
    const [add, remove] = [changesOf(body, 'add'), changesOf(body, 'remove')];
    if (add.size + remove.size === 0) throw affinityError('ErrEmptyRequest', 'no add or remove operations provided');
    const both = [...add.keys()].find((id) => remove.has(id));
    if (both !== undefined) {
      const problem = `affinity group ${both} cannot appear in both add and remove operations in the same request`;
      throw affinityError('ErrAffinityGroupConflict', problem);
    }
    await affinity.changeRanges(add, remove);
    return shown([...add.keys(), ...remove.keys()]);
  });
  router.on('PUT', `${PATH}/{id}`, async (request) => {
    const id = checkedId(request.params['id'] ?? '');
    const body = new Fields(request.json(), 'the body');
    const [leader, voters] = [body.integer('leader_store_id'), body.list('voter_store_ids').map(Number)];
    if (leader === 0 || voters.length === 0) throw content('leader_store_id and voter_store_ids are required');
    await affinity.place(id, leader, voters, (storeId) => pd.cluster.stores.get(storeId) !== undefined);
    return stateOf(pd, id);
  });
  router.on('DELETE', `${PATH}/{id}`, async ({ params, query }) => {
    await affinity.remove([checkedId(params['id'] ?? '')], flag(query.get('force'), 'force'));
    return 'Affinity group deleted successfully.';
  });
}
