/** Generates the configuration reference from the same key definitions that the servers use to parse config files. */
import {
  type ConfigItem,
  type ConfigItems,
  type ConfigTable,
  ignoredKeysOf,
  type ServerKind,
} from '@tessera/base/config';
import { CONFIG as PD } from '@tessera/pd';
import { CONFIG as STORE } from '@tessera/store';
import { anchorOf, code, table } from './markdown.ts';

/** Describes the allowed values of a key, or returns nothing if its default already shows them. */
function valuesOf({ kind, oneOf, min, max }: ConfigItem<unknown>, shown: (value: number) => unknown): string {
  if (oneOf !== undefined) return oneOf.map(code).join(', ');
  const from = min === undefined || min === 0 ? undefined : String(shown(min));
  const to = max === undefined ? undefined : String(shown(max));
  if (to !== undefined) return `${from ?? String(shown(0))} to ${to}`;
  if (from !== undefined) return `${kind}, minimum ${from}`;
  // A default such as 1 does not show whether fractions are allowed.
  return kind === 'integer' || kind === 'float' ? kind : '';
}

const MASTER_KEY = 'security.encryption.master-key';
const PREVIOUS_MASTER_KEY = 'security.encryption.previous-master-key';
/** The sentence that follows the table of a section, in place of rows that would repeat others. */
const NOTES: Readonly<Record<string, string>> = {
  security: `${code(PREVIOUS_MASTER_KEY)} has the same keys as ${code(MASTER_KEY)}, and names the old key during a [rotation](../operations/security.md#rotating-the-master-key).`,
};

/** Returns the table row of each key that has an effect. */
function rowsOf<Items extends ConfigItems>(config: ConfigTable<Items>): Map<string, readonly string[]> {
  const rows = new Map<string, readonly string[]>();
  for (const key of config.keys) {
    const item = config.item(key);
    if (item.inert === true || key.startsWith(`${PREVIOUS_MASTER_KEY}.`)) continue;
    rows.set(key, [
      code(key),
      code(config.toml(key, item.default)),
      valuesOf(item, (value) => config.shown(key, value)),
      item.online === true ? 'yes' : '',
      item.about ?? '',
    ]);
  }
  return rows;
}

/** A key whose row equals the one in `storeRows` is only named, with a link to the store's page. */
function configPage(
  title: string,
  intro: string,
  server: ServerKind,
  rows: ReadonlyMap<string, readonly string[]>,
  storeRows: ReadonlyMap<string, readonly string[]> = new Map(),
): string {
  const head = ['Key', 'Default', 'Values', 'Online', 'Description'];
  const sections = Map.groupBy(rows, ([key]) => (key.includes('.') ? key.slice(0, key.indexOf('.')) : ''));
  const parts = [...sections].map(([name, entries]) => {
    const heading = name || 'Top-level keys';
    const shared = entries.filter(([key, row]) => storeRows.get(key)?.join('|') === row.join('|'));
    const own = entries.filter((entry) => !shared.includes(entry)).map(([, row]) => row);
    const keys = shared.map(([key]) => code(key)).join(', ');
    const asInStore = `These keys are the same as [in a store](store-config.md#${anchorOf(heading)}): ${keys}.`;
    const paragraphs = [`## ${heading}`, table(head, own), shared.length === 0 ? undefined : asInStore, NOTES[name]];
    return `${paragraphs.filter((text) => text !== undefined).join('\n\n')}\n`;
  });
  return `# ${title}\n\n${intro}\n\n${parts.join('\n')}\n${ignoredSection(server)}`;
}

/**
 * Lists the ignored keys that promise something. The harmless ones are not listed: they are all other keys of TiKV, they need
 * no action, and `--config-check` names those in a file.
 */
function ignoredSection(server: ServerKind): string {
  const rows = [...Map.groupBy(ignoredKeysOf(server), ([, group]) => group)]
    .filter(([{ kind }]) => kind === 'promise')
    .map(([{ reason }, entries]) => [entries.map(([key]) => code(key)).join(', '), reason]);
  return `## Ignored keys

Every other key of TiKV and its PD is [accepted without effect](../operations/configuration.md#settings-without-effect), and \`--config-check\`
lists those in your file. The following ones request something that Tessera does not enforce.

${table(['Keys', 'Reason'], rows)}
`;
}

const ONLINE =
  'Keys with "yes" in the *Online* column can be changed without a restart: see\n[online configuration changes](../operations/configuration.md#online-configuration-changes).\nA key without *Values* takes any value of the same [format](../operations/configuration.md#value-formats) as its default.';

export function configPages(): Readonly<Record<string, string>> {
  return {
    'store-config.md': configPage(
      'Store configuration reference',
      `Set these keys in the TOML file that you pass to \`tessera store --config FILE\`.\n${ONLINE}`,
      'store',
      rowsOf(STORE),
    ),
    'pd-config.md': configPage(
      'Placement driver (PD) configuration reference',
      `Set these keys in the TOML file that you pass to \`tessera pd --config FILE\`.\n${ONLINE}`,
      'pd',
      rowsOf(PD),
      rowsOf(STORE),
    ),
  };
}
