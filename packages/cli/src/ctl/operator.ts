/** `ctl operator`: lists running and finished scheduling operators, and creates and cancels them manually. */
import { TesseraError } from '@tessera/base';
import { Command } from 'commander';
import { UsageError } from '../common/failure.ts';
import { parseId, parsePositive, parseWord } from '../common/options.ts';
import { json, print } from '../common/terminal.ts';
import { checkHex } from './key-text.ts';
import { table } from './listing.ts';
import { ApiCommand, type PdApi, withPd } from './pd-api.ts';
import { type CtlOptions, isJson } from './session.ts';

interface OperatorJson {
  readonly region_id: number;
  readonly desc: string;
  readonly brief: string;
  readonly status: string;
  readonly current_step: number;
  readonly steps: readonly string[];
  readonly reason: string;
  readonly outcome?: string;
  readonly duration_seconds: number;
}

export function operatorCommand(): Command {
  return new Command('operator')
    .description('list, create and cancel scheduling operators, which move, split and merge regions')
    .addCommand(showCommand())
    .addCommand(checkCommand())
    .addCommand(historyCommand())
    .addCommand(addCommand())
    .addCommand(removeCommand());
}

function printOperators(operators: readonly OperatorJson[], options: CtlOptions): void {
  if (isJson(options)) {
    print(json(operators));
    return;
  }
  const rows = operators.map((operator) => [
    String(operator.region_id),
    operator.desc,
    operator.status,
    `${Math.min(operator.current_step + 1, operator.steps.length)}/${operator.steps.length}`,
    `${operator.duration_seconds} s`,
    operator.brief,
    operator.outcome === undefined || operator.outcome === 'done' ? operator.reason : operator.outcome,
  ]);
  print(`${table(['REGION', 'OPERATOR', 'STATUS', 'STEP', 'TIME', 'WHAT', 'WHY'], rows)}\n${operators.length} found`);
}

/** TiKV's PD describes each operator in one string. */
function printDescriptions(descriptions: readonly string[], options: CtlOptions): void {
  print(isJson(options) ? json(descriptions) : [...descriptions, `${descriptions.length} found`].join('\n'));
}

async function runningInTikvPd(api: PdApi, kinds: readonly string[]): Promise<string[]> {
  const unknown = kinds.find((kind) => !TIKV_KINDS.includes(kind));
  if (unknown !== undefined)
    throw new UsageError(`TiKV's PD filters only by ${TIKV_KINDS.join(', ')}, not by ${unknown}`);
  return (await api.get<string[] | null>(`/operators?${kinds.map((kind) => `kind=${kind}`).join('&')}`)) ?? [];
}

/** Newest first. */
async function finishedInTikvPd(api: PdApi): Promise<string[]> {
  const records = await api.get<string[]>('/operators/records').catch((error: unknown) => {
    if (!(error instanceof TesseraError) || !error.message.includes('ErrOperatorNotFound')) throw error;
    return [];
  });
  const endOf = (record: string): string => record.slice(record.lastIndexOf('finishAt:'));
  return records.sort((a, b) => (endOf(a) < endOf(b) ? 1 : -1));
}

const TIKV_KINDS = ['leader', 'region', 'admin'];
const KINDS = ['leader', 'region', 'replica', 'hot-region', 'merge', 'split', 'scatter', 'admin'];
const POLICIES = ['scan', 'approximate', 'usekey'];

function showCommand(): Command {
  return new ApiCommand('show')
    .description('list running operators')
    .option('--kind <kind>', `filter by a comma-separated list of operator kinds: ${KINDS.join(', ')}`, (text) =>
      text.split(',').map(parseWord(KINDS)).join(','),
    )
    .apiAction(async (api, { kind }: { kind?: string }) => {
      if (await api.isTikvPd())
        return printDescriptions(await runningInTikvPd(api, kind?.split(',') ?? []), api.options);
      const query = kind === undefined ? '' : `&kind=${encodeURIComponent(kind)}`;
      printOperators(await api.get(`/operators?object${query}`), api.options);
    });
}

function checkCommand(): Command {
  return new ApiCommand('check')
    .description('show the running or most recent operator of a region, with its steps')
    .argument('<region>', 'region ID')
    .apiAction(async (api, region: string) => {
      const operator = await api.get<OperatorJson | string>(`/operators/${parseId('region', region)}?object`);
      if (isJson(api.options)) return print(json(operator));
      if (typeof operator === 'string') return print(operator);
      print(`${operator.desc} {${operator.brief}}: ${operator.status} after ${operator.duration_seconds} s`);
      print(`because: ${operator.reason}`);
      if (operator.outcome !== undefined) print(`ended: ${operator.outcome}`);
      for (const [i, step] of operator.steps.entries()) {
        const mark = i < operator.current_step ? 'done ' : i === operator.current_step ? '  -> ' : '     ';
        print(`${mark}${i + 1}. ${step}`);
      }
    });
}

function historyCommand(): Command {
  return new ApiCommand('history')
    .description('list the operators that finished in the last ten minutes, newest first')
    .option('--limit <count>', 'maximum number of operators to list', '50')
    .apiAction(async (api, { limit }: { limit: string }) => {
      const wanted = parsePositive('--limit', limit);
      if (await api.isTikvPd()) return printDescriptions((await finishedInTikvPd(api)).slice(0, wanted), api.options);
      printOperators((await api.get<OperatorJson[]>('/operators/records?object')).slice(0, wanted), api.options);
    });
}

function removeCommand(): Command {
  return new ApiCommand('remove')
    .description('cancel the operator of a region, or all operators')
    .argument('[region]', 'region ID')
    .option('--all', 'cancel all running operators')
    .apiAction(async (api, region: string | undefined, { all }: { all?: boolean }) => {
      if ((region === undefined) === (all !== true)) throw new UsageError('specify either a region ID or --all');
      const path = region === undefined ? '' : `/${parseId('region', region)}`;
      api.report(await api.delete(`/operators${path}`));
    });
}

/** Builds a command that creates an operator from IDs. `fields` are PD's field names, in command-line order. */
function operatorFromIds(name: string, description: string, ...fields: readonly string[]): Command {
  const command = new Command(name).description(description).argument('<region>', 'region ID');
  for (const field of fields) command.argument(`<${field.replace('_id', '').replaceAll('_', '-')}>`, 'store ID');
  return command.action((...given: unknown[]) => {
    const self = given.at(-1) as Command;
    const ids = Object.fromEntries(
      ['region_id', ...fields].map((field, i) => [field, parseId(field.replace('_id', ''), String(given[i]))]),
    );
    return withPd(self, (api) => send(api, { name, ...ids }));
  });
}

async function send(api: PdApi, body: Readonly<Record<string, unknown>>): Promise<void> {
  api.report(await api.post('/operators', body));
  api.suggest('watch it with', 'operator', 'check', String(body['region_id'] ?? body['source_region_id']));
}

function addCommand(): Command {
  return new Command('add')
    .description('create an operator manually')
    .addCommand(
      operatorFromIds('transfer-leader', 'transfer the leadership of a region to another store', 'to_store_id'),
    )
    .addCommand(
      operatorFromIds(
        'transfer-peer',
        'move a replica of a region from one store to another',
        'from_store_id',
        'to_store_id',
      ),
    )
    .addCommand(transferRegionCommand())
    .addCommand(operatorFromIds('add-peer', 'add a replica of a region on a store', 'store_id'))
    .addCommand(operatorFromIds('add-learner', 'add a learner (non-voting replica) of a region on a store', 'store_id'))
    .addCommand(operatorFromIds('remove-peer', 'remove the replica of a region from a store', 'store_id'))
    .addCommand(splitCommand())
    .addCommand(mergeCommand())
    .addCommand(scatterCommand());
}

function transferRegionCommand(): Command {
  return new ApiCommand('transfer-region')
    .description('move the replicas of a region to exactly the given stores')
    .argument('<region>', 'region ID')
    .argument('<stores...>', 'IDs of the target stores')
    .option(
      '--roles <roles>',
      'comma-separated role for each store, in the same order: leader, voter, follower or learner',
      '',
    )
    .apiAction((api, region: string, stores: string[], { roles }: { roles: string }) =>
      send(api, {
        name: 'transfer-region',
        region_id: parseId('region', region),
        to_store_ids: stores.map((store) => parseId('store', store)),
        peer_roles: roles.split(',').filter((role) => role !== ''),
      }),
    );
}

function splitCommand(): Command {
  return new ApiCommand('split-region')
    .description('split a region in half or at the given keys')
    .argument('<region>', 'region ID')
    .option(
      '--policy <policy>',
      'how to choose the split key: scan, approximate or usekey',
      parseWord(POLICIES),
      'approximate',
    )
    .option('--keys <keys>', 'comma-separated split keys in hex, for --policy usekey', '')
    .apiAction((api, region: string, { policy, keys }: { policy: string; keys: string }) =>
      send(api, {
        name: 'split-region',
        region_id: parseId('region', region),
        policy,
        keys: keys
          .split(',')
          .filter((key) => key !== '')
          .map(checkHex),
      }),
    );
}

function mergeCommand(): Command {
  return new ApiCommand('merge-region')
    .description('merge a region into an adjacent region')
    .argument('<source>', 'ID of the region to merge')
    .argument('<target>', 'ID of the adjacent region to merge it into')
    .apiAction((api, source: string, target: string) =>
      send(api, {
        name: 'merge-region',
        source_region_id: parseId('source', source),
        target_region_id: parseId('target', target),
      }),
    );
}

function scatterCommand(): Command {
  return new ApiCommand('scatter-region')
    .description('scatter the replicas of a region across the stores')
    .argument('<region>', 'region ID')
    .option('--group <name>', 'scatter group; regions in the same group are distributed evenly', '')
    .apiAction((api, region: string, { group }: { group: string }) =>
      send(api, { name: 'scatter-region', region_id: parseId('region', region), group }),
    );
}
