/** `ctl slow-log`: merges the slow logs of all stores. */
import { isError, TesseraError } from '@tessera/base';
import type { SlowRequest } from '@tessera/dashboard/api';
import type { Command } from 'commander';
import { parsePositive } from '../common/options.ts';
import { json, print, terminal } from '../common/terminal.ts';
import { table } from './listing.ts';
import { ApiCommand } from './pd-api.ts';
import { isJson } from './session.ts';

export function slowLogCommand(): Command {
  return new ApiCommand('slow-log')
    .description('list the slow requests of all stores with their latency breakdown, newest first')
    .option('--minutes <count>', 'maximum age of the requests in minutes', '60')
    .option('--limit <count>', 'maximum number of requests to list', '20')
    .apiAction(async (api, { minutes, limit }: { minutes: string; limit: string }) => {
      const since = Date.now() - parsePositive('--minutes', minutes) * 60_000;
      const most = parsePositive('--limit', limit);
      const stores = await api.stores();
      let failed = 0;
      const asked = stores.map(async ({ id, status_address: address = '' }) => {
        if (address === '') return [];
        try {
          const { status, text } = await api.requestStore(address, 'GET', `/slow-log?since=${since}&limit=${most}`);
          if (status !== 200) throw new Error(text || `status ${status}`);
          return (JSON.parse(text) as Omit<SlowRequest, 'storeId'>[]).map((request) => ({ store: id, ...request }));
        } catch (error) {
          terminal.err(`store ${id}: ${isError(error) ? error.message : String(error)}\n`);
          failed++;
          return [];
        }
      });
      const answers = await Promise.all(asked);
      if (failed > 0 && failed === stores.length)
        throw new TesseraError(
          'CLI:NoAnswer',
          'no store returned its slow log: check that the status addresses are reachable',
        );
      const found = answers
        .flat()
        .sort((a, b) => b.time - a.time)
        .slice(0, most);
      if (isJson(api.options)) return print(json(found));
      const rows = found.map(({ store, time, type, regionId, durationMs, key = '', details }) => [
        new Date(time).toISOString(),
        `${store}`,
        type,
        `${regionId}`,
        durationMs.toFixed(1),
        key,
        Object.entries(details)
          .map(([name, value]) => `${name}=${value}`)
          .join(' '),
      ]);
      print(table(['time', 'store', 'request', 'region', 'ms', 'key', 'details'], rows));
    });
}
