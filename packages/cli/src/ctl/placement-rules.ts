/** `ctl config placement-rules`: manages replica placement. Command names and file formats match those of `pd-ctl`. */
import { concatBytes, decodeTextFile, prefixEnd, silentLogger, TesseraError, toHex, utf8 } from '@tessera/base';
import { encodeBytes, tablePrefix } from '@tessera/codec';
import { createNodeEnv } from '@tessera/env/node';
import { Command } from 'commander';
import { UsageError } from '../common/failure.ts';
import { keysOf, parseId, parseLabels, parsePositive } from '../common/options.ts';
import { json, print } from '../common/terminal.ts';
import { type KeyForm, readKey, withKeyForm } from './key-text.ts';
import { namespaceKeys, tableKeys } from './named-keys.ts';
import { ApiCommand, type PdApi, segment, withPd } from './pd-api.ts';
import { checkApiVersion, keyspacePrefixOf, withDetectedVersion } from './region-key.ts';
import type { CtlOptions } from './session.ts';

const RULES = '/config/rules';
const BUNDLE = '/config/placement-rule';
const SWITCH = 'replication.enable-placement-rules';

interface RuleQuery {
  readonly group?: string;
  readonly id?: string;
  readonly region?: string;
  readonly detail?: boolean;
  readonly out?: string;
}

export function placementRulesCommand(): Command {
  return new Command('placement-rules')
    .description('manage placement rules, which control the number and location of replicas for key ranges')
    .addCommand(placeCommand())
    .addCommand(switchCommand('enable', true))
    .addCommand(switchCommand('disable', false))
    .addCommand(showCommand())
    .addCommand(loadCommand())
    .addCommand(saveCommand())
    .addCommand(groupCommand())
    .addCommand(bundleCommand());
}

function switchCommand(name: string, value: boolean): Command {
  return new ApiCommand(name)
    .description(
      value ? 'enable placement rules' : 'disable placement rules, so that only max-replicas and location-labels apply',
    )
    .apiAction(async (api) => api.report(await api.post('/config', { [SWITCH]: String(value) })));
}

function pathOf({ group, id, region, detail }: RuleQuery): string {
  if (region !== undefined) {
    if (group !== undefined || id !== undefined)
      throw new UsageError('--region cannot be combined with --group or --id');
    return `${RULES}/region/${segment(region)}${detail === true ? '/detail' : ''}`;
  }
  if (group === undefined) {
    if (id !== undefined) throw new UsageError('--id needs --group');
    return RULES;
  }
  return id === undefined ? `${RULES}/group/${segment(group)}` : `/config/rule/${segment(group)}/${segment(id)}`;
}

function withQuery<C extends Command>(command: C): C {
  return command
    .option('--group <id>', 'select the rules of this group')
    .option('--id <id>', 'select the rule with this ID (requires --group)')
    .option('--region <id>', 'select the rules that apply to this region');
}

function showCommand(): Command {
  return withQuery(new ApiCommand('show').description('show placement rules in the order in which they apply'))
    .option('--detail', 'with --region, also show which peers satisfy each rule')
    .apiAction(async (api, query: RuleQuery) => print(json(await api.get(pathOf(query)))));
}

function loadCommand(): Command {
  return withQuery(new ApiCommand('load').description('write placement rules to a JSON file for editing'))
    .option('--out <file>', 'output file', 'rules.json')
    .apiAction(async (api, query: RuleQuery) => {
      const found = await api.get<unknown>(pathOf(query));
      await writeJson(query.out ?? '', Array.isArray(found) ? found : [found]);
      api.report(`rules saved to file ${query.out}`);
    });
}

function saveCommand(): Command {
  return new ApiCommand('save')
    .description('apply the placement rules in a JSON file; rules with a count of 0 are deleted')
    .option('--in <file>', 'input file', 'rules.json')
    .apiAction(async (api, options: { in: string }) => {
      const rules = await readJson(options.in);
      if (!Array.isArray(rules)) throw new UsageError(`${options.in} must contain a JSON array of rules`);
      const operations = rules.map((rule: { count?: number }) => ({
        ...rule,
        action: (rule.count ?? 0) === 0 ? 'del' : 'add',
      }));
      api.report(await api.post(`${RULES}/batch`, operations));
    });
}

function groupCommand(): Command {
  const show = new ApiCommand('show')
    .description('show one rule group or all rule groups')
    .argument('[id]', 'rule group ID')
    .apiAction(async (api, id: string | undefined) =>
      print(json(await api.get(id === undefined ? '/config/rule_groups' : `/config/rule_group/${segment(id)}`))),
    );
  const set = new Command('set')
    .description('set the index and the override flag of a rule group')
    .argument('<id>', 'rule group ID')
    .argument('<index>', 'position of the group; groups apply in ascending order')
    .argument('<override>', 'true to override the groups that apply before this one, otherwise false')
    .action((id: string, index: string, override: string, _, command: Command) => {
      if (!/^-?\d{1,9}$/.test(index)) throw new UsageError(`index ${index} must be a whole number`);
      if (override !== 'true' && override !== 'false')
        throw new UsageError(`override ${override} must be true or false`);
      const group = { id, index: Number(index), override: override === 'true' };
      return withPd(command, async (api) => api.report(await api.post('/config/rule_group', group)));
    });
  return new Command('rule-group')
    .description('manage placement rule groups')
    .addCommand(show)
    .addCommand(set)
    .addCommand(deleteCommand());
}

/** Deletes a rule group and all its rules. */
function deleteCommand(): Command {
  return new ApiCommand('delete')
    .description('delete a rule group and all its rules')
    .argument('<id>', 'rule group ID')
    .option('--regexp', 'treat the ID as a regular expression and delete all matching groups')
    .apiAction(async (api, id: string, { regexp }: { regexp?: boolean }) =>
      api.report(await api.delete(`${BUNDLE}/${segment(id)}${regexp === true ? '?regexp' : ''}`)),
    );
}

function bundleCommand(): Command {
  const get = new ApiCommand('get')
    .description('show a rule group and its rules')
    .argument('<id>', 'rule group ID')
    .option('--out <file>', 'write the bundle to this file instead of standard output')
    .apiAction(async (api, id: string, { out }: { out?: string }) => {
      const bundle = await api.get(`${BUNDLE}/${segment(id)}`);
      if (out === undefined) return print(json(bundle));
      await writeJson(out, bundle);
      api.report(`rule group saved to file ${out}`);
    });
  const set = new ApiCommand('set')
    .description('replace a rule group and its rules with the bundle in a JSON file')
    .option('--in <file>', 'input file', 'group.json')
    .apiAction(async (api, options: { in: string }) => {
      const bundle = (await readJson(options.in)) as { group_id?: unknown } | null;
      if (typeof bundle?.group_id !== 'string') throw new UsageError(`${options.in} must have a group_id`);
      api.report(await api.post(`${BUNDLE}/${segment(bundle.group_id)}`, bundle));
    });
  const load = new ApiCommand('load')
    .description('write all rule groups and their rules to a JSON file')
    .option('--out <file>', 'output file', 'rules.json')
    .apiAction(async (api, { out }: { out: string }) => {
      await writeJson(out, await api.get(BUNDLE));
      api.report(`rules saved to file ${out}`);
    });
  const save = new ApiCommand('save')
    .description('replace all rule groups and rules with those in a JSON file')
    .option('--in <file>', 'input file', 'rules.json')
    .option('--partial', 'keep the groups that are not in the file')
    .apiAction(async (api, options: { in: string; partial?: boolean }) =>
      api.report(await api.post(`${BUNDLE}${options.partial === true ? '?partial' : ''}`, await readJson(options.in))),
    );
  return new Command('rule-bundle')
    .description('manage rule bundles: a rule group and its rules, which are replaced as a unit')
    .addCommand(get)
    .addCommand(set)
    .addCommand(deleteCommand())
    .addCommand(load)
    .addCommand(save);
}

async function writeJson(path: string, value: unknown): Promise<void> {
  const file = await createNodeEnv({ log: silentLogger }).disk.open(path, 'open-or-create');
  try {
    await file.truncate(0);
    await file.write(utf8(`${json(value)}\n`), 0);
  } finally {
    await file.close();
  }
}

async function readJson(path: string): Promise<unknown> {
  const text = decodeTextFile(await createNodeEnv({ log: silentLogger }).disk.readFile(path), path);
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new TesseraError('CLI:BadFile', `${path} is not JSON`, { cause: error });
  }
}

interface Placing extends KeyForm {
  readonly prefix?: string;
  readonly namespace?: string;
  readonly table?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly replicas: number;
}

function placeCommand(): Command {
  return withKeyForm(
    new ApiCommand('place').description(
      'set the number of replicas of a keyspace, namespace, table or key prefix, and the stores that may hold them',
    ),
    'the prefix',
  )
    .argument('<name>', 'name of the rule group to create; `rule-bundle delete NAME` removes it')
    .option('--prefix <prefix>', 'key prefix to place')
    .option('--namespace <name>', 'namespace of open() whose entries, locks and queues to place')
    .option('--table <table>', 'name of the table, or ID of the TiDB table, whose rows and indexes to place')
    .option(
      '--labels <labels>',
      'labels that the stores must have, such as zone=eu; by default, any store qualifies',
      parseLabels,
    )
    .option('--replicas <count>', 'number of replicas', (text) => parsePositive('--replicas', text), 3)
    .apiAction(async (api, name: string, placing: Placing) => {
      const { labels = {}, replicas } = placing;
      const ranges = await rangesOf(api, api.options, placing);
      const replication = await api.get<Readonly<Record<string, string>>>('/config/replicate');
      const locationLabels = (replication['location-labels'] ?? '').split(',').filter((label) => label !== '');
      const isolationLevel = replication['isolation-level'] ?? '';
      // Replicas that are confined to one zone cannot be isolated by zone, or by any level above it.
      const belowLevel = locationLabels.slice(locationLabels.indexOf(isolationLevel));
      const canIsolate = isolationLevel !== '' && !belowLevel.some((label) => label in labels);
      const rules = ranges.map(({ id, start, end }) => ({
        group_id: name,
        id,
        start_key: toHex(start),
        end_key: toHex(end),
        role: 'voter',
        count: replicas,
        label_constraints: Object.entries(labels).map(([key, value]) => ({ key, op: 'in', values: [value] })),
        location_labels: locationLabels,
        isolation_level: canIsolate ? isolationLevel : '',
      }));
      // The group applies after the default rule and overrides it.
      const group = { group_id: name, group_index: 1, group_override: true, rules };
      api.report(await api.post(`${BUNDLE}/${segment(name)}`, group));
    });
}

interface RuleRange {
  readonly id: string;
  readonly start: Uint8Array;
  readonly end: Uint8Array;
}

/** Returns the ranges in region keys. A keyspace has separate ranges for its transactional and its raw keys. */
async function rangesOf(api: PdApi, given: CtlOptions, placing: Placing): Promise<RuleRange[]> {
  const { prefix, namespace, table, ...form } = placing;
  const count = [prefix, namespace, table].filter((choice) => choice !== undefined).length;
  if (count > 1 || (count === 0 && given.keyspace === undefined)) {
    throw new UsageError('specify one of --prefix, --namespace and --table, or only --keyspace');
  }
  const tableId = table !== undefined && /^\d+$/.test(table) ? parseId('table', table) : undefined;
  const isTxnOnly = (namespace ?? table) !== undefined;
  let key: Uint8Array;
  if (tableId !== undefined) key = tablePrefix(tableId);
  else if (table !== undefined) key = (await tableKeys(api, table)).data;
  else key = await (namespace === undefined ? readKey(prefix ?? '', form) : namespaceKeys(namespace));
  const options = table === undefined ? await withDetectedVersion(api, given, [key], { ...form, txn: true }) : given;
  // TiDB's tables may be outside any keyspace, and a prefix in hex may include the bytes of its keyspace.
  if (keysOf(options).apiVersion === 2 || (tableId === undefined && form.hex !== true))
    await checkApiVersion(api, options);
  const encoded = (id: string, start: Uint8Array): RuleRange => ({
    id,
    start: encodeBytes(start),
    end: encodeBytes(prefixEnd(start)),
  });
  if (keysOf(options).apiVersion === 2) {
    const txn = encoded('place', concatBytes(await keyspacePrefixOf(api, options, true), key));
    if (isTxnOnly) return [txn];
    return [txn, encoded('place-raw', concatBytes(await keyspacePrefixOf(api, options, false), key))];
  }
  if (key.length === 0 || prefixEnd(key).length === 0) {
    throw new UsageError(
      'the prefix has no upper bound: to place all keys, change max-replicas and the labels of the default rule',
    );
  }
  const { 'key-type': keyType } = await api.get<Readonly<Record<string, string>>>('/config/pd-server');
  const isRaw = keyType === 'raw' && !isTxnOnly;
  return [isRaw ? { id: 'place', start: key, end: prefixEnd(key) } : encoded('place', key)];
}
