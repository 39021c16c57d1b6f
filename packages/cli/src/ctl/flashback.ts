/** `ctl flashback`: the keys of a running cluster as they were, in place. `ctl reset-ts`: the clock of the cluster, forward. `ctl hold-regions`, `ctl recover-volumes`: snapshots of volumes. */
import { createInterface } from 'node:readline/promises';
import { EMPTY_BYTES, prefixEnd } from '@tessera/base';
import { Command } from 'commander';
import { progressBar } from '../bulk/progress.ts';
import { UsageError } from '../failure.ts';
import { MOMENT, momentOf, timeText } from '../moment.ts';
import { stopSignal } from '../signals.ts';
import { json, print } from '../terminal.ts';
import { type KeyForm, readKey, shownKey, withKeyForm } from './key-text.ts';
import { withPd } from './pd-api.ts';
import { checkKeysExist, ctlLine, isJson, withClient } from './session.ts';

interface FlashbackFlags extends KeyForm {
  readonly to?: string;
  readonly prefix?: string;
  readonly yes?: boolean;
}

export function flashbackCommand(): Command {
  return withKeyForm(
    new Command('flashback').description(
      'transactional keys as they were at an earlier moment; they are out of use until it is done. The same command goes on after a crash',
    ),
    'the prefix',
  )
    .option('--to <time>', MOMENT)
    .option('--prefix <key>', 'only keys that begin with it')
    .option('--yes', 'do not ask')
    .action(async (flags: FlashbackFlags, command: Command) => {
      if (flags.to === undefined) throw new UsageError('--to is missing: the moment to go back to');
      const version = momentOf('--to', flags.to, Date.now());
      const prefix = flags.prefix === undefined ? EMPTY_BYTES : await readKey(flags.prefix, flags);
      const what = prefix.length === 0 ? 'all transactional keys' : `keys that begin with ${shownKey(prefix, flags)}`;
      if (flags.yes !== true) await ask(`Take ${what} back to ${timeText(version)}? What came after is undone.`);
      const { flashback } = await import('@tessera/backup');
      await withClient(command, async (client, options) => {
        const stop = new AbortController();
        const again = ctlLine(options, 'flashback', '--to', String(version));
        const text = `stopped: regions refuse reads and writes until it is done, go on with "${again}" and the same --prefix`;
        void stopSignal().then(() => stop.abort(new UsageError(text)));
        const bar = progressBar('flashback');
        await checkKeysExist(client, prefix, false, version);
        const startKey = client.world.withPrefix(prefix, false);
        const { regions, commitTs } = await flashback(client, {
          ...{ version, signal: stop.signal, progress: bar.update },
          ...(prefix.length > 0 && { range: { startKey, endKey: prefixEnd(startKey) } }),
        }).finally(() => bar.stop());
        if (isJson(options)) print(json({ version, regions, commitTs }));
        else print(`${regions} regions are as they were at ${timeText(version)}`);
      });
    });
}

async function ask(question: string): Promise<void> {
  if (process.stdin.isTTY !== true) throw new UsageError(`${question} Nobody is here to answer: add --yes`);
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  const answer = await lines.question(`${question} [y/N] `).finally(() => lines.close());
  if (!/^y(es)?$/i.test(answer.trim())) throw new UsageError('nothing was changed');
}

export function resetTsCommand(): Command {
  return new Command('reset-ts')
    .description('moves the timestamps of the cluster forward, as after a restore from a cluster whose clock was ahead')
    .argument('<timestamp>', 'the next timestamps are above it')
    .option('--force', 'also by more than a day (pd-server.max-gap-reset-ts)')
    .action((tso: string, flags: { readonly force?: boolean }, command: Command) => {
      if (!/^\d{1,19}$/.test(tso))
        throw new UsageError(`a timestamp is a number such as 449500000000000000, got "${tso}"`);
      return withPd(command, async (api) => {
        api.report(await api.post('/admin/reset-ts', { tso, 'force-use-larger': flags.force === true }));
      });
    });
}

export function holdRegionsCommand(): Command {
  return new Command('hold-regions')
    .description('keeps all regions as they are until Ctrl-C: take snapshots of volumes meanwhile')
    .action(async (_: object, command: Command) => {
      const { holdRegions } = await import('@tessera/backup');
      await withClient(command, async (client, options) => {
        const held = await holdRegions(client);
        const { regions, ts } = held;
        if (isJson(options)) print(json({ regions, ts }));
        else {
          print(`${regions} regions stay as they are until you press Ctrl-C. Take the snapshots now, PD's last.`);
          print(`To restore them: tessera ctl recover-volumes --to ${ts}`);
        }
        await Promise.race([stopSignal(), held.lost]).finally(() => held.release());
      });
    });
}

export function recoverVolumesCommand(): Command {
  return new Command('recover-volumes')
    .description('after all volumes were restored from snapshots: makes one cluster of them, as of one moment')
    .option('--to <time>', `before the first snapshot was taken: ${MOMENT}`)
    .action(async (flags: { readonly to?: string }, command: Command) => {
      if (flags.to === undefined) throw new UsageError('--to is missing: a moment before the first snapshot was taken');
      const to = momentOf('--to', flags.to, Date.now());
      const { recoverVolumes } = await import('@tessera/backup');
      await withClient(command, async (client, options) => {
        const { regions, removed } = await recoverVolumes(client, to);
        await withPd(command, async (api) => void (await api.delete('/admin/cluster/markers/snapshot-recovering')));
        if (isJson(options)) print(json({ regions, removed }));
        else print(`${regions} regions are as of ${timeText(to)}. Now start all stores again.`);
      });
    });
}
