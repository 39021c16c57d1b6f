/** The pages of the console that show the data: entries, keys, tables, queues and locks. */
import type { PdServiceHost, Router, StoreReach } from '@tessera/pd/service-host';
import { ConsoleClients } from './clients.ts';
import { registerEntryPages } from './entry-pages.ts';
import { registerKeyPages } from './key-pages.ts';
import { registerLockPage } from './lock-page.ts';
import { registerQueuePages } from './queue-pages.ts';
import { registerTablePages } from './table-pages.ts';

export function registerDataPages(router: Router, pd: PdServiceHost, reach: StoreReach): void {
  const clients = new ConsoleClients(pd);
  registerEntryPages(router, pd, clients);
  registerKeyPages(router, pd, clients);
  registerTablePages(router, clients);
  registerQueuePages(router, pd, clients);
  registerLockPage(router, reach, clients);
}
