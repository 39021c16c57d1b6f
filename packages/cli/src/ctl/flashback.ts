/**
 * Recovery commands. `ctl flashback` reverts the keys of a running cluster in place, `ctl reset-ts` advances the TSO,
 * and `ctl hold-regions` and `ctl recover-volumes` support backup and restore with volume snapshots.
 */

import { createInterface } from 'node:readline/promises';
import { EMPTY_BYTES, plural, prefixEnd } from '@tessera/base';
import { keyLayoutOf } from '@tessera/client/extension';
import { Command } from 'commander';
import { progressBar } from '../bulk/progress.ts';
import { type AppFlags, appOption } from '../common/app-options.ts';
import { UsageError } from '../common/failure.ts';
import { leadOf, onClusterClock, POINT_IN_TIME, parsePointInTime, timeText } from '../common/point-in-time.ts';
import { stopSignal } from '../common/signals.ts';
import { json, print, printWarnings, terminal } from '../common/terminal.ts';
import { type KeyForm, readKey, shownKey, withKeyForm } from './key-text.ts';
import { withPd } from './pd-api.ts';
import { checkKeysExist, ctlLine, detectionFor, isJson, timeoutOf, withClient } from './session.ts';

interface FlashbackFlags extends KeyForm, AppFlags {
  readonly to?: string;
  readonly prefix?: string;
  readonly yes?: boolean;
}

/** The default of `--timeout` is shorter than the restart of a store, so these commands apply only an explicit value. */
function waitLimitOf(command: Command): number | undefined {
  return command.getOptionValueSourceWithGlobals('timeout') === 'cli'
    ? timeoutOf(command.optsWithGlobals())
    : undefined;
}

export function flashbackCommand(): Command {
  return withKeyForm(
    new Command('flashback').description(
      'revert transactional keys to an earlier point in time; the keys are unavailable until it completes; run the command again to resume after an interruption',
    ),
    'the prefix',
  )
    .option('--to <time>', `point in time to revert to: ${POINT_IN_TIME}`)
    .option('--prefix <key>', 'revert only the keys with this prefix')
    .addOption(appOption('entries, queues and tables'))
    .option('--yes', 'skip the confirmation prompt')
    .action(async (flags: FlashbackFlags, command: Command) => {
      const { to, app } = flags;
      if (to === undefined) throw new UsageError('--to is missing: specify the point in time to revert to');
      const parsed = parsePointInTime('--to', to, Date.now());
      const prefix = flags.prefix === undefined ? EMPTY_BYTES : await readKey(flags.prefix, flags);
      if (app !== undefined && prefix.length > 0)
        throw new UsageError(`--prefix selects keys of the lower-level client, but the app is "${app}"; remove one`);
      const whole = app === undefined ? 'all transactional keys' : `the data of the app "${app}"`;
      const what = prefix.length === 0 ? whole : `keys that begin with ${shownKey(prefix, flags)}`;
      if (flags.yes !== true) await ask(`Revert ${what} to ${timeText(parsed)}? All later changes will be undone.`);
      const { BackupError, flashback } = await import('@tessera/backup');
      await withClient(
        command,
        async (client, options) => {
          const { ts: version, warnings: ofClock } = onClusterClock(to, parsed, await leadOf(client.pd));
          printWarnings(ofClock);
          const stop = new AbortController();
          const again = ctlLine(options, 'flashback', '--to', String(version));
          const advice = `keys that are partly reverted stay unavailable until you run "${again}" with the same --prefix or --app`;
          const text = `stopped: ${advice}`;
          void stopSignal().then(() => stop.abort(new UsageError(text)));
          const bar = progressBar('flashback');
          await checkKeysExist(client, prefix, false, version);
          const startKey = keyLayoutOf(client).withPrefix(prefix, false);
          const { regions, commitTs, warnings } = await flashback(client, {
            version,
            app,
            signal: stop.signal,
            waitLimitMs: waitLimitOf(command),
            progress: bar.update,
            ...(prefix.length > 0 && { range: { startKey, endKey: prefixEnd(startKey) } }),
          })
            .catch((error: unknown) => {
              if (error instanceof BackupError && error.code === 'Backup:Failed') terminal.err(`tessera: ${advice}\n`);
              throw error;
            })
            .finally(() => bar.stop());
          if (isJson(options)) print(json({ version, regions, commitTs }));
          else print(`${plural(regions, 'region')} reverted to ${timeText(version)}`);
          printWarnings(warnings);
        },
        { detectFor: detectionFor(prefix, false) },
      );
    });
}

async function ask(question: string): Promise<void> {
  if (process.stdin.isTTY !== true)
    throw new UsageError(`${question} Standard input is not a terminal: add --yes to confirm`);
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  const answer = await lines.question(`${question} [y/N] `).finally(() => lines.close());
  if (!/^y(es)?$/i.test(answer.trim())) throw new UsageError('nothing was changed');
}

export function resetTsCommand(): Command {
  return new Command('reset-ts')
    .description('advance the timestamp oracle (TSO), for example after a restore from a cluster whose clock was ahead')
    .argument('<timestamp>', 'all new timestamps will be greater than this one')
    .option('--force', 'allow advancing by more than pd-server.max-gap-reset-ts (one day by default)')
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
    .description('suspend region changes until Ctrl-C, so that you can take volume snapshots')
    .action(async (_: object, command: Command) => {
      const { holdRegions } = await import('@tessera/backup');
      await withClient(command, async (client, options) => {
        const held = await holdRegions(client, waitLimitOf(command));
        const { regions, ts } = held;
        if (isJson(options)) print(json({ regions, ts }));
        else {
          print(
            `${plural(regions, 'region is', 'regions are')} held until you press Ctrl-C. Take the volume snapshots now, with PD's last.`,
          );
          print(`To restore them: tessera ctl recover-volumes --to ${ts}`);
        }
        await Promise.race([stopSignal(), held.lost]).finally(() => held.release());
      });
    });
}

export function recoverVolumesCommand(): Command {
  return new Command('recover-volumes')
    .description('recover a cluster to one consistent point in time after restoring all its volumes from snapshots')
    .option('--to <time>', `point in time to recover to, before the first snapshot was taken: ${POINT_IN_TIME}`)
    .action(async (flags: { readonly to?: string }, command: Command) => {
      if (flags.to === undefined)
        throw new UsageError('--to is missing: specify a point in time before the first snapshot was taken');
      const to = parsePointInTime('--to', flags.to, Date.now());
      const { recoverVolumes } = await import('@tessera/backup');
      await withClient(command, async (client, options) => {
        const { regions, removed } = await recoverVolumes(client, to, waitLimitOf(command));
        await withPd(command, async (api) => void (await api.delete('/admin/cluster/markers/snapshot-recovering')));
        if (isJson(options)) print(json({ regions, removed }));
        else print(`${plural(regions, 'region')} recovered to ${timeText(to)}. Now restart all stores.`);
      });
    });
}
