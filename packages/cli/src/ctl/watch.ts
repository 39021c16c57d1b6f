/** `ctl watch`: streams changes, one per line. */

import { EMPTY_BYTES, inertJson } from '@tessera/base';
import type { RawChange, Watch, WatchOptions } from '@tessera/client';
import { physicalMsOf } from '@tessera/codec/timestamp';
import { Command, Option } from 'commander';
import { parsePositive } from '../common/options.ts';
import { leadOf, onClusterClock, POINT_IN_TIME, parsePointInTime } from '../common/point-in-time.ts';
import { print, printWarnings } from '../common/terminal.ts';
import { jsonKey, type KeyForm, readKey, shownKey, withKeyForm } from './key-text.ts';
import { checkKeysExist, detectionFor, isJson, withClient } from './session.ts';

interface WatchFlags extends KeyForm {
  readonly prefix?: string;
  readonly from?: string;
  readonly raw?: boolean;
  readonly order: 'commit' | 'key';
  readonly previous?: boolean;
  readonly count?: number;
}

export function watchCommand(): Command {
  return withKeyForm(
    new Command('watch').description('stream changes to keys until Ctrl-C (change data capture)'),
    'keys and values',
  )
    .option('--prefix <key>', 'watch only the keys with this prefix')
    .option('--from <moment>', `start position: a resume token from the --json output, or ${POINT_IN_TIME}`)
    .option('--raw', 'watch raw keys instead of transactional keys')
    .addOption(
      new Option(
        '--order <order>',
        'delivery order: commit orders all keys by commit timestamp, with a short delay; key delivers immediately, ordered per key',
      )
        .choices(['commit', 'key'])
        .default('commit'),
    )
    .option('--previous', 'include the previous value of each key')
    .option('--count <changes>', 'exit after this many changes', (text: string) => parsePositive('--count', text))
    .action(async (flags: WatchFlags, command: Command) => {
      const prefix = flags.prefix === undefined ? EMPTY_BYTES : await readKey(flags.prefix, flags);
      const options: WatchOptions = {
        order: flags.order,
        previous: flags.previous === true,
        ...(prefix.length > 0 && { prefix }),
        ...(flags.from === undefined
          ? {}
          : { from: /^\d+[/_]/.test(flags.from) ? flags.from : parsePointInTime('--from', flags.from, Date.now()) }),
      };
      await withClient(
        command,
        async (client, output) => {
          await checkKeysExist(client, prefix, flags.raw === true);
          const { from } = options;
          const start =
            typeof from === 'bigint' ? onClusterClock(flags.from ?? '', from, await leadOf(client.pd)) : undefined;
          printWarnings(start?.warnings ?? []);
          const timed = { ...options, ...(start && { from: start.ts }) };
          const watch: Watch<RawChange> = flags.raw === true ? client.raw.watch(timed) : client.watch(timed);
          let left = flags.count ?? Number.POSITIVE_INFINITY;
          for await (const change of watch) {
            print(isJson(output) ? inertJson(jsonLine(change, watch.token, flags)) : line(change, flags));
            if (--left <= 0) break;
          }
        },
        { detectFor: flags.raw === true && prefix.length === 0 ? 'raw' : detectionFor(prefix, flags.raw === true) },
      );
    });
}

function line(change: RawChange, form: KeyForm): string {
  if ('start' in change) {
    return `${change.kind}  ${shownKey(change.start, form)} .. ${shownKey(change.end, form)}`;
  }
  const { commitTs, previous } = change;
  const time = commitTs === 0n ? '' : `${new Date(physicalMsOf(commitTs)).toISOString()}  `;
  const value = change.kind === 'put' ? `  ${shownKey(change.value, form)}` : '';
  const before = previous === undefined ? '' : `  (was ${shownKey(previous, form)})`;
  return `${time}${change.kind.padEnd(6)}  ${shownKey(change.key, form)}${value}${before}`;
}

/** Formats a change as one line of JSON, so that scripts can process the stream incrementally. */
function jsonLine(change: RawChange, token: string | undefined, form: KeyForm): string {
  const { kind } = change;
  if ('start' in change) {
    return JSON.stringify({ kind, ...jsonKey('start', change.start, form), ...jsonKey('end', change.end, form) });
  }
  return JSON.stringify({
    kind,
    ...jsonKey('key', change.key, form),
    ...(change.kind === 'put' ? jsonKey('value', change.value, form) : {}),
    ...(change.previous === undefined ? {} : jsonKey('previous', change.previous, form)),
    ...(change.commitTs === 0n ? {} : { commitTs: String(change.commitTs) }),
    ...(token === undefined ? {} : { token }),
  });
}
