/** Generates the pages in docs/reference from the commands, config keys, routes and metrics of the product. */
import { compatibilityPage, recordedResults } from '../release/compatibility-page.ts';
import { commandsPage } from './commands-page.ts';
import { configPages } from './config-pages.ts';
import { GENERATED_NOTE } from './markdown.ts';
import { metricsPage } from './metrics-page.ts';
import { protocolPage } from './protocol-page.ts';
import { inspectServers } from './servers.ts';

const FOLDER = 'docs/reference';

/** Returns the text of each page by its path. */
export async function referencePages(): Promise<Map<string, string>> {
  const servers = await inspectServers();
  const pages = {
    ...configPages(),
    'commands.md': await commandsPage(),
    'protocol.md': protocolPage(servers),
    'compatibility.md': compatibilityPage(recordedResults()),
    'metrics.md': metricsPage(servers),
  };
  return new Map(
    Object.entries(pages).map(([name, text]) => [`${FOLDER}/${name}`, `${GENERATED_NOTE}${text.trimEnd()}\n`]),
  );
}
