/**
 * `ctl store compact`: compacts one store at a time, so that the other stores keep their disk bandwidth for requests.
 */
import { describeError, TesseraError } from '@tessera/base';
import { Command } from 'commander';
import { parseId, parseWord } from '../common/options.ts';
import { json, print, terminal } from '../common/terminal.ts';
import { isJson, withClient } from './session.ts';

/**
 * `write` is compacted first, because garbage-collecting its versions also deletes their values in `default`. After
 * `raft`, an encrypted store also rewrites its other files that do not use the current data key.
 */
const FAMILIES = ['write', 'default', 'lock', 'raft'];

export function compactCommand(): Command {
  return new Command('compact')
    .description(
      'run a manual compaction of all SST files to reclaim the disk space of deleted and garbage-collected data, and encrypt all data files with the current data key',
    )
    .argument('<store>', 'store ID, or "all" to compact every store in turn')
    .option('--cf <family>', `compact only this column family: ${FAMILIES.join(', ')}`, parseWord(FAMILIES))
    .action(async (store: string, { cf }: { cf?: string }, command: Command) => {
      const named = store === 'all' ? undefined : parseId('store', store);
      const { compactStore } = await import('@tessera/backup');
      await withClient(command, async (client, options) => {
        const known = (await client.pd.getAllStores({ excludeTombstoneStores: true })).map(({ id }) => id);
        if (named !== undefined && !known.includes(named)) {
          throw new TesseraError('CLI:NotFound', `store ${named} does not exist; the stores are ${known.join(', ')}`);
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
          if (!isJson(options)) print(`store ${id} compacted in ${seconds} s`);
        }
        if (isJson(options)) print(json(done));
        if (failed.length > 0)
          throw new TesseraError('CLI:NoAnswer', `compaction failed on store ${failed.join(', ')}`);
      });
    });
}
