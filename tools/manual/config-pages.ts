/** Generates the configuration reference from the same key definitions that the servers use to parse config files. */
import { isDeepStrictEqual } from 'node:util';
import {
  type ConfigItem,
  type ConfigItems,
  type ConfigTable,
  type IgnoredKeyGroup,
  ignoredKeysOf,
  type ServerKind,
} from '@tessera/base/config';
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

function cellsOf<Items extends ConfigItems>(config: ConfigTable<Items>, key: keyof Items & string): string[] {
  const item = config.item(key);
  return [
    code(config.toml(key, item.default)),
    valuesOf(item, (value) => config.shown(key, value)) + (item.orZero === true ? ', or 0 to disable' : ''),
    item.online === true ? 'yes' : '',
  ];
}

/** A key of PD with the name, the default and the values of a store's key is described only on the store's page. */
function isAsForStore(key: string, cells: readonly string[]): boolean {
  return STORE.has(key) && STORE.item(key).inert !== true && isDeepStrictEqual(cellsOf(STORE, key), cells);
}

function configPage<Items extends ConfigItems>(
  title: string,
  intro: string,
  config: ConfigTable<Items>,
  server: ServerKind,
): string {
  const head = ['Key', 'Default', 'Values', 'Online', 'Description'];
  const sections = Map.groupBy(
    config.keys.filter((key) => config.item(key).inert !== true),
    (key) => (key.includes('.') ? key.slice(0, key.indexOf('.')) : ''),
  );
  const parts = [...sections].map(([name, keys]) => {
    const shared = keys.filter((key) => server === 'pd' && isAsForStore(key, cellsOf(config, key)));
    const rows = keys
      .filter((key) => !shared.includes(key))
      .map((key) => [code(key), ...cellsOf(config, key), config.item(key).about ?? '']);
    const link = `[as for a store](store-config.md#${name})`;
    return [
      `## ${name || 'Top-level keys'}\n`,
      rows.length === 0 ? '' : `\n${table(head, rows)}\n`,
      shared.length === 0 ? '' : `\nSet ${shared.map(code).join(', ')} ${link}.\n`,
    ].join('');
  });
  return `# ${title}\n\n${intro}\n\n${parts.join('\n')}\n${ignoredSection(server)}`;
}

const KINDS: Readonly<Record<Exclude<IgnoredKeyGroup['kind'], 'promise'>, string>> = {
  'always-safe': 'Safety switches',
  absent: 'Absent features',
  tuning: 'Tuning keys',
};

function ignoredSection(server: ServerKind): string {
  const groups = [...Map.groupBy(ignoredKeysOf(server), ([, group]) => group)].map(([{ kind, reason }, entries]) => ({
    kind,
    reason,
    keys: entries.map(([key]) => code(key)).join(', '),
  }));
  const promises = groups.filter(({ kind }) => kind === 'promise').map(({ keys, reason }) => [keys, reason]);
  return [
    '## Ignored keys',
    'These keys have no effect. They are [accepted](../operations/configuration.md#settings-without-effect) so that existing files can be loaded.',
    '### Settings that are not enforced',
    table(['Keys', 'Reason'], promises),
    ...groups.flatMap(({ kind, reason, keys }) => (kind === 'promise' ? [] : [`### ${KINDS[kind]}`, reason, keys])),
  ]
    .join('\n\n')
    .concat('\n');
}

const ONLINE =
  'Keys with "yes" in the *Online* column can be changed without a restart: see\n[online configuration changes](../operations/configuration.md#online-configuration-changes).';

export function configPages(): Readonly<Record<string, string>> {
  return {
    'store-config.md': configPage(
      'Store configuration reference',
      `Set these keys in the TOML file that you pass to \`tessera store --config FILE\`. Other TiKV keys are accepted but have no\neffect; \`--config-check\` lists them.\n${ONLINE}`,
      STORE,
      'store',
    ),
    'pd-config.md': configPage(
      'Placement driver (PD) configuration reference',
      `Set these keys in the TOML file that you pass to \`tessera pd --config FILE\`.\n${ONLINE}`,
      PD,
      'pd',
    ),
  };
}
