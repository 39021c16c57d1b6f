/** HTTP routes for operational tasks: the log level, restore markers, maintenance tasks and label properties. */
import { fromUtf8 } from '@tessera/base';
import { formatVersion, parseVersion } from '../cluster/version.ts';
import type { PdContext } from '../context.ts';
import { HttpError, type Router, rawResponse } from '../port/router.ts';
import { V1, V2 } from './member-api.ts';

const LOG_LEVELS = ['debug', 'info', 'warn', 'error', 'fatal'];
const EMPTY = rawResponse({ status: 200, body: '' });

export function registerOperationsApi(router: Router, pd: PdContext): void {
  router.on('POST', `${V1}/admin/log`, ({ json }) => {
    const level = json();
    const known = typeof level === 'string' ? level.toLowerCase().replace('warning', 'warn') : '';
    if (!LOG_LEVELS.includes(known)) throw new HttpError(400, `log level ${JSON.stringify(level)} is illegal`);
    pd.setLogLevel(known);
    return 'The log level is updated. The change applies to this member until it stops.';
  });
  registerRestore(router, pd);
  registerLabelProperties(router, pd);
  registerMaintenance(router, pd);
  router.on('POST', `${V1}/config/cluster-version`, ({ json }) => {
    const text = (json() as { 'cluster-version'?: unknown } | null)?.['cluster-version'];
    const wanted = typeof text === 'string' && text !== '' ? parseVersion(text) : undefined;
    if (wanted === undefined) throw new HttpError(400, 'not set cluster-version');
    const current = formatVersion(pd.cluster.stores.clusterVersion());
    if (formatVersion(wanted) !== current) {
      throw new HttpError(500, `the cluster version cannot be set: it is that of the oldest store, ${current}`);
    }
    return 'The cluster version is updated.';
  });
}

function registerRestore(router: Router, pd: PdContext): void {
  const mark = `${V1}/admin/cluster/markers/pitr-restore-mode`;
  const key = pd.keys.pitrRestoreMode;
  router.on('GET', mark, () => ({ marked: pd.storage.get(key) !== undefined }));
  router.on('POST', mark, async () => {
    await pd.storage.write([{ key, value: 'on' }]);
    return EMPTY;
  });
  router.on('DELETE', mark, async () => {
    await pd.storage.write([{ key, value: undefined }]);
    return EMPTY;
  });
  router.on('POST', `${V1}/admin/base-alloc-id`, async ({ json }) => {
    const text = (json() as { id?: unknown } | null)?.id;
    if (typeof text !== 'string' || !/^\d{1,15}$/.test(text)) throw new HttpError(400, 'invalid id value');
    if (pd.storage.get(pd.keys.snapshotRecovering) === undefined)
      throw new HttpError(403, 'can only recover alloc id when recovering mark marked');
    await pd.ids.skipTo(Number(text));
    return EMPTY;
  });
  router.on('DELETE', `${V1}/admin/storage/region/{id}`, ({ params }) => {
    const id = params['id'] ?? '';
    if (!/^\d{1,15}$/.test(id)) throw new HttpError(400, `region id ${JSON.stringify(id)} is not a number`);
    if (!pd.cluster.regions.drop(Number(id))) throw new HttpError(400, 'failed to get target region from cache');
    return 'The region is removed from server cache and region meta storage.';
  });
}

function registerLabelProperties(router: Router, { labelProperties }: PdContext): void {
  const path = `${V1}/config/label-property`;
  router.on('GET', path, () => labelProperties.all);
  router.on('POST', path, async ({ json }) => {
    const body = (json() ?? {}) as Readonly<Record<string, unknown>>;
    const { action, type, 'label-key': key, 'label-value': value } = body;
    if (action !== 'set' && action !== 'delete') throw new HttpError(500, `unknown action ${String(action)}`);
    if (typeof type !== 'string' || typeof key !== 'string' || typeof value !== 'string')
      throw new HttpError(400, 'type, label-key and label-value must be strings');
    await labelProperties.change(type, { key, value }, action === 'set');
    return 'The config is updated.';
  });
}

interface Task {
  readonly type: string;
  readonly id: string;
  readonly start_timestamp: number;
  readonly description: string;
}

/**
 * Only one maintenance task can run in the cluster. Tools register a task first, so that two of them never restart
 * stores at the same time.
 */
function registerMaintenance(router: Router, { storage, keys, clock }: PdContext): void {
  const running = (): Task | undefined => {
    const saved = storage.get(keys.maintenance);
    return saved === undefined ? undefined : (JSON.parse(fromUtf8(saved)) as Task);
  };
  const conflict = (error: string, existing: Task): unknown =>
    rawResponse({
      status: 409,
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ error, existing_task: existing }),
    });
  const path = `${V2}/maintenance`;
  router.on('GET', path, () => {
    const task = running();
    if (task === undefined) throw new HttpError(404, 'No maintenance task is running');
    return [task];
  });
  router.on('GET', `${path}/{type}`, ({ params }) => {
    const task = running();
    if (task?.type !== params['type']) throw new HttpError(404, 'No maintenance task is running for this type');
    return task;
  });
  router.on('PUT', `${path}/{type}/{id}`, ({ params, text }) =>
    storage.change(async () => {
      const existing = running();
      if (existing !== undefined) return conflict('Another maintenance task is already running', existing);
      const { type = '', id = '' } = params;
      const task: Task = { type, id, start_timestamp: Math.floor(clock.wallMs() / 1000), description: text() };
      await storage.write([{ key: keys.maintenance, value: JSON.stringify(task) }]);
      return 'Maintenance task started successfully.';
    }),
  );
  router.on('DELETE', `${path}/{type}/{id}`, ({ params }) =>
    storage.change(async () => {
      const existing = running();
      if (existing?.type !== params['type']) throw new HttpError(404, 'No maintenance task is running for this type');
      if (existing?.id !== params['id']) return conflict('Task ID does not match the current task', existing as Task);
      await storage.write([{ key: keys.maintenance, value: undefined }]);
      return 'Maintenance task deleted successfully.';
    }),
  );
}
