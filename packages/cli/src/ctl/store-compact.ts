/** `ctl store compact`: one store after the other, so that the others keep their disks for requests. */
import { describeError, TesseraError } from '@tessera/base';
import { Command } from 'commander';
import { parseId, parseWord } from '../options.ts';
import { json, print, terminal } from '../terminal.ts';
import { isJson, withClient } from './session.ts';

/** `write` first: with the versions that it collects go their values in `default`. */
const FAMILIES = ['write', 'default', 'lock', 'raft'];

export function compactCommand(): Command {
  return new Command('compact')
    .description('rewrite all tables of a store now: what is deleted or collected gives its room back')
    .argument('<store>', 'an id, or all')
    .option('--cf <family>', `only one of ${FAMILIES.join(', ')}`, parseWord(FAMILIES))
    .action(async (store: string, { cf }: { cf?: string }, command: Command) => {
      const named = store === 'all' ? undefined : parseId('store', store);
      const { compactStore } = await import('@tessera/backup');
      await withClient(command, async (client, options) => {
        const known = (await client.pd.getAllStores({ excludeTombstoneStores: true })).map(({ id }) => id);
        if (named !== undefined && !known.includes(named)) {
          throw new TesseraError('CLI:NotFound', `there is no store ${named}; known are ${known.join(', ')}`);
        }
        const done: { store: number; seconds: number }[] = [];
        const failed: number[] = [];
        for (const id of named === undefined ? known.toSorted((a, b) => a - b) : [named]) {
          const startMs = performance.now();
          try {
            for (const family of cf === undefined ? FAMILIES : [cf]) {
              terminal.err(`store ${id}: compacting ${family}\n`);
              await compactStore(client, id, family);
            }
          } catch (error) {
            terminal.err(`${describeError(error)}\n`);
            failed.push(id);
            continue;
          }
          const seconds = Math.round((performance.now() - startMs) / 100) / 10;
          done.push({ store: id, seconds });
          if (!isJson(options)) print(`store ${id} is compacted, after ${seconds} s`);
        }
        if (isJson(options)) print(json(done));
        if (failed.length > 0) throw new TesseraError('CLI:NoAnswer', `not compacted: store ${failed.join(', ')}`);
      });
    });
}
