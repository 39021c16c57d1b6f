/** `ctl tso`: gets a new timestamp from PD. */
import { Command } from 'commander';
import { json, print } from '../common/terminal.ts';
import { isJson, withPdClient } from './session.ts';

/** The width of the logical counter, which orders the timestamps within one millisecond. */
const LOGICAL_BITS = 18n;

export function tsoCommand(): Command {
  return new Command('tso')
    .description('get a new timestamp from the timestamp oracle (TSO)')
    .action((_, command: Command) =>
      withPdClient(command, async (pd, options) => {
        const timestamp = await pd.getTimestamp();
        const physicalMs = Number(timestamp >> LOGICAL_BITS);
        const logical = Number(timestamp & ((1n << LOGICAL_BITS) - 1n));
        const time = new Date(physicalMs).toISOString();
        if (isJson(options)) return print(json({ timestamp, physicalMs, logical, time }));
        print(`${timestamp}  physical ${physicalMs} (${time})  logical ${logical}`);
      }),
    );
}
