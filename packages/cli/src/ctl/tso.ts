/** `ctl tso`: gets a new timestamp from PD. */
import { logicalOf, physicalMsOf } from '@tessera/codec/timestamp';
import { Command } from 'commander';
import { json, print } from '../common/terminal.ts';
import { isJson, withPdClient } from './session.ts';

export function tsoCommand(): Command {
  return new Command('tso')
    .description('get a new timestamp from the timestamp oracle (TSO)')
    .action((_, command: Command) =>
      withPdClient(command, async (pd, options) => {
        const timestamp = await pd.getTimestamp();
        const physicalMs = physicalMsOf(timestamp);
        const logical = logicalOf(timestamp);
        const time = new Date(physicalMs).toISOString();
        if (isJson(options)) return print(json({ timestamp, physicalMs, logical, time }));
        print(`${timestamp}  physical ${physicalMs} (${time})  logical ${logical}`);
      }),
    );
}
