/** The console's settings API: the settings of PD and of the stores that can be changed online. */
import type { Setting, StoreSettings } from '@tessera/dashboard/api';
import { CONFIG } from '../config/config.ts';
import type { PdContext } from '../context.ts';
import { HttpError, type RouteRequest, type Router } from '../port/router.ts';
import { API } from './request.ts';
import { listOf } from './slow-page.ts';
import type { StoreReach } from './store-reach.ts';

export function registerSettingsPage(router: Router, pd: PdContext, reach: StoreReach): void {
  router.on('GET', `${API}/settings`, (): Setting[] => CONFIG.changeable(pd.settings.current));
  router.on('POST', `${API}/settings`, async (request) => {
    await pd.settings.change(changesOf(request));
    return 'changed';
  });
  router.on('GET', `${API}/settings/stores`, () => ofStores(reach));
  router.on('POST', `${API}/settings/stores`, async (request) => {
    const body = changesOf(request);
    const warnings: string[] = [];
    const answers = await Promise.all(
      reach.living().map(async (store) => {
        const answer = await reach.status(store, '/config', { method: 'POST', body });
        const said = answer.state === 'ok' ? (answer.json as { warnings?: unknown } | undefined)?.warnings : undefined;
        if (Array.isArray(said)) warnings.push(`store ${store.meta.id}: ${said.join('; ')}`);
        return answer.state === 'ok' ? [] : [`store ${store.meta.id}: ${answer.why}`];
      }),
    );
    const refusals = answers.flat();
    if (refusals.length > 0) throw new HttpError(502, `the change failed on some stores: ${refusals.join('; ')}`);
    return warnings.length === 0 ? 'changed' : { warnings: warnings.sort() };
  });
}

function changesOf(request: RouteRequest): Record<string, unknown> {
  const body = request.json();
  if (typeof body !== 'object' || body === null || Array.isArray(body) || Object.keys(body).length === 0) {
    throw new HttpError(400, 'the body must be an object of config items');
  }
  return body as Record<string, unknown>;
}

async function ofStores(reach: StoreReach): Promise<StoreSettings> {
  const answers = await reach.everyStatus('/config/online');
  const reported = answers
    .filter(({ source }) => source.state === 'ok')
    .map(({ source, json }) => ({ storeId: source.storeId, settings: listOf<Setting>(json) }));
  const [first, ...rest] = reported;
  const settings = (first?.settings ?? []).map((setting): Setting => {
    const others = rest.flatMap(({ storeId, settings: theirs }) => {
      const value = theirs.find(({ key }) => key === setting.key)?.value;
      return value === undefined || value === setting.value ? [] : [{ storeId, value }];
    });
    return others.length === 0 ? setting : { ...setting, others };
  });
  return { settings, sources: answers.map(({ source }) => source) };
}
