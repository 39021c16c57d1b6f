/** The HTTP route for Prometheus service discovery (`http_sd_configs`), which lists the stores as targets. */
import type { PdContext } from '../context.ts';
import { type Router, rawResponse } from '../port/router.ts';

export function registerDiscoveryApi(router: Router, pd: PdContext): void {
  router.on('GET', '/prometheus/targets', () => {
    const groups = [...pd.cluster.stores.all()]
      .filter((store) => pd.cluster.stores.stateName(store) !== 'Tombstone' && store.meta.statusAddress !== '')
      .map(({ meta }) => ({ targets: [meta.statusAddress], labels: { job: 'tikv', store: String(meta.id) } }));
    // Prometheus requires this content type, either without parameters or with a UTF-8 charset.
    const headers = { 'content-type': 'application/json' };
    return rawResponse({ status: 200, headers, body: JSON.stringify(groups) });
  });
}
