/** The pages on configuration keys, from the tables that the programs read their files with. */
import type { ConfigItem, ConfigItems, ConfigTable } from '@tessera/base/config';
import { CONFIG as PD } from '@tessera/pd';
import { CONFIG as STORE } from '@tessera/store';
import { code, table } from './markdown.ts';

/** What a value may be, where its default does not show it. */
function valuesOf({ kind, oneOf, min, max }: ConfigItem<unknown>, shown: (value: number) => unknown): string {
  if (oneOf !== undefined) return oneOf.map(code).join(', ');
  if (kind === 'flag') return '`true`, `false`';
  const from = min === undefined || min === 0 ? undefined : String(shown(min));
  const to = max === undefined ? undefined : String(shown(max));
  if (to !== undefined) return `${from ?? String(shown(0))} to ${to}`;
  return from === undefined ? kind : `${kind} from ${from}`;
}

function configPage<Items extends ConfigItems>(title: string, intro: string, config: ConfigTable<Items>): string {
  const sections = new Map<string, string[][]>();
  for (const key of config.keys) {
    const item = config.item(key);
    if (item.inert === true) continue;
    const section = key.includes('.') ? key.slice(0, key.indexOf('.')) : '';
    const rows = sections.get(section) ?? [];
    sections.set(section, rows);
    rows.push([
      code(key),
      code(config.toml(key, item.default)),
      valuesOf(item, (value) => config.shown(key, value)),
      item.online === true ? 'yes' : '',
      item.about ?? '',
    ]);
  }
  const head = ['key', 'default', 'values', 'online', 'meaning'];
  const parts = [...sections].map(([name, rows]) => `## ${name || 'Outside of a section'}\n\n${table(head, rows)}\n`);
  const inert = config.keys.filter((key) => config.item(key).inert === true).map(code);
  const end =
    inert.length === 0
      ? ''
      : `\n## Without effect\n\nAccepted, so that files of TiKV PD load:\n\n${inert.map((key) => `- ${key}\n`).join('')}`;
  return `# ${title}\n\n${intro}\n\n${parts.join('\n')}${end}`;
}

const ONLINE =
  'Keys with "yes" under *online* can be changed while the program runs: see\n[config files](../operations/configuration.md#online-configuration-changes).';

export function configPages(): Readonly<Record<string, string>> {
  return {
    'store-config.md': configPage(
      'Configuration keys of a store',
      `For the file of \`tessera store --config FILE\`. Other keys of TiKV are accepted without effect; \`--config-check\` lists them.\n${ONLINE}`,
      STORE,
    ),
    'pd-config.md': configPage(
      'Configuration keys of the placement driver',
      `For the file of \`tessera pd --config FILE\`.\n${ONLINE}`,
      PD,
    ),
  };
}
