/** The pages of docs/reference, written from what the programs know of themselves. */
import { commandsPage } from './commands-page.ts';
import { configPages } from './config-pages.ts';
import { metricsPage } from './metrics-page.ts';
import { protocolPage } from './protocol-page.ts';
import { askServers } from './servers.ts';

const FOLDER = 'docs/reference';
export const GENERATED_NOTE = '<!-- Written by `npm run docs`. -->\n';

/** Texts by path. */
export async function referencePages(): Promise<Map<string, string>> {
  const told = await askServers();
  const pages = {
    ...configPages(),
    'commands.md': await commandsPage(),
    'protocol.md': protocolPage(told),
    'metrics.md': metricsPage(told),
  };
  return new Map(
    Object.entries(pages).map(([name, text]) => [`${FOLDER}/${name}`, `${GENERATED_NOTE}${text.trimEnd()}\n`]),
  );
}
