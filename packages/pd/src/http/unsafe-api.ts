/** HTTP routes for unsafe recovery from quorum loss, with TiKV PD's paths, arguments and responses. */
import type { PdContext } from '../context.ts';
import { HttpError, type Router } from '../port/router.ts';
import { V1 } from './member-api.ts';

const PATH = `${V1}/admin/unsafe/remove-failed-stores`;
const TIMEOUT_SECONDS = 600;
const PLAN_TIMEOUT_SECONDS = 60;
const ACCEPTED = 'Request has been accepted.';

export function registerUnsafeApi(router: Router, { recovery }: PdContext): void {
  router.on('POST', PATH, async (request) => {
    const body = (request.json() ?? {}) as Readonly<Record<string, unknown>>;
    const failure = await recovery.start({
      failedStores: body['auto-detect'] === true ? undefined : storeIds(body['stores']),
      timeoutMs: 1000 * seconds(body, 'timeout', TIMEOUT_SECONDS),
      planTimeoutMs: 1000 * seconds(body, 'plan-execution-timeout', PLAN_TIMEOUT_SECONDS),
      allowOverlap: body['disable-paranoid-check'] === true,
    });
    if (failure !== undefined) throw new HttpError(500, failure);
    return ACCEPTED;
  });
  router.on('GET', `${PATH}/show`, () => recovery.show());
  router.on('POST', `${PATH}/abort`, () => {
    const failure = recovery.abort();
    if (failure !== undefined) throw new HttpError(400, failure);
    return ACCEPTED;
  });
}

function storeIds(value: unknown): readonly number[] {
  const isId = (id: unknown): id is number => Number.isSafeInteger(id) && (id as number) > 0;
  if (!Array.isArray(value) || !value.every(isId)) throw new HttpError(400, 'Store ids are invalid');
  return [...new Set(value)];
}

function seconds(body: Readonly<Record<string, unknown>>, name: string, usual: number): number {
  const value = body[name] ?? usual;
  if (!Number.isSafeInteger(value) || (value as number) <= 0) throw new HttpError(400, `${name} is invalid`);
  return value as number;
}
