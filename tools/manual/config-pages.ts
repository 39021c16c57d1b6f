/** Generates the configuration reference from the same key definitions that the servers use to parse config files. */
import type { ConfigItem, ConfigItems, ConfigTable } from '@tessera/base/config';
import { CONFIG as PD } from '@tessera/pd';
import { CONFIG as STORE } from '@tessera/store';
import { code, table } from './markdown.ts';

/** Describes the allowed values of a key. */
function valuesOf({ kind, oneOf, min, max }: ConfigItem<unknown>, shown: (value: number) => unknown): string {
  if (oneOf !== undefined) return oneOf.map(code).join(', ');
  if (kind === 'flag') return '`true`, `false`';
  const from = min === undefined || min === 0 ? undefined : String(shown(min));
  const to = max === undefined ? undefined : String(shown(max));
  if (to !== undefined) return `${from ?? String(shown(0))} to ${to}`;
  return from === undefined ? kind : `${kind}, minimum ${from}`;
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
  const head = ['Key', 'Default', 'Values', 'Online', 'Description'];
  const parts = [...sections].map(([name, rows]) => `## ${name || 'Top-level keys'}\n\n${table(head, rows)}\n`);
  const inert = config.keys.filter((key) => config.item(key).inert === true).map(code);
  const end =
    inert.length === 0
      ? ''
      : `\n## Ignored keys\n\nThese keys have no effect. They are accepted so that config files written for TiKV's PD can be loaded:\n\n${inert.map((key) => `- ${key}\n`).join('')}`;
  return `# ${title}\n\n${intro}\n\n${parts.join('\n')}${end}`;
}

const ONLINE =
  'Keys with "yes" in the *Online* column can be changed without a restart: see\n[online configuration changes](../operations/configuration.md#online-configuration-changes).';

export function configPages(): Readonly<Record<string, string>> {
  return {
    'store-config.md': configPage(
      'Store configuration reference',
      `Set these keys in the TOML file that you pass to \`tessera store --config FILE\`. Other TiKV keys are accepted but have no\neffect; \`--config-check\` lists them.\n${ONLINE}`,
      STORE,
    ),
    'pd-config.md': configPage(
      'Placement driver (PD) configuration reference',
      `Set these keys in the TOML file that you pass to \`tessera pd --config FILE\`.\n${ONLINE}`,
      PD,
    ),
  };
}
