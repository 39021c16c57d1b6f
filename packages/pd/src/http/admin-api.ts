/** HTTP routes for restore tools: advancing the timestamp oracle and marking the cluster as being restored. */
import { logicalOf, physicalMsOf } from '@tessera/codec/timestamp';
import type { PdContext } from '../context.ts';
import { HttpError, type Router } from '../port/router.ts';
import { oneTimestamp } from '../services/tso-service.ts';
import { V1 } from './member-api.ts';

export function registerAdminApi(router: Router, pd: PdContext): void {
  router.on('POST', `${V1}/admin/reset-ts`, async (request) => {
    const body = request.json() as { tso?: unknown; 'force-use-larger'?: unknown } | null;
    const text = String(body?.tso ?? '');
    if (!/^\d{1,19}$/.test(text)) throw new HttpError(400, 'invalid tso value');
    const force = body?.['force-use-larger'] ?? false;
    if (typeof force !== 'boolean') throw new HttpError(400, 'invalid force-use-larger value');
    const wanted = BigInt(text);
    const physical = physicalMsOf(wanted);
    const gapMs = physical - pd.clock.wallMs();
    if (gapMs > pd.settings.current['pd-server.max-gap-reset-ts'] && !force) {
      throw new HttpError(403, 'the specified ts is too large');
    }
    if (!pd.tso.reset(physical, logicalOf(wanted))) {
      // A restore tool needs the oracle to be at least at this timestamp, which it already is.
      if (force) return 'Reset ts successfully.';
      throw new HttpError(403, 'the specified ts is not larger than the current one');
    }
    // Wait for durability: a timestamp is granted only after the window that contains it is persisted.
    await oneTimestamp(pd);
    return 'Reset ts successfully.';
  });

  const mark = `${V1}/admin/cluster/markers/snapshot-recovering`;
  router.on('GET', mark, () => ({ marked: pd.storage.get(pd.keys.snapshotRecovering) !== undefined }));
  router.on('POST', mark, async () => {
    await pd.storage.write([{ key: pd.keys.snapshotRecovering, value: 'on' }]);
    return 'The snapshot recovering mark is set.';
  });
  router.on('DELETE', mark, async () => {
    await pd.storage.write([{ key: pd.keys.snapshotRecovering, value: undefined }]);
    return 'The snapshot recovering mark is removed.';
  });
}
