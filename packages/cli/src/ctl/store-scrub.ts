/** `ctl store scrub` and `ctl store accept-loss`, which use the `/repair` routes of a store's status port. */
import { describeError, formatSize, plural, silentLogger, TesseraError } from '@tessera/base';
import { sleep } from '@tessera/env';
import { createNodeEnv } from '@tessera/env/node';
import { Command } from 'commander';
import { parseId } from '../common/options.ts';
import { json, print, terminal } from '../common/terminal.ts';
import { withPd } from './pd-api.ts';
import { isJson } from './session.ts';

const POLL_MS = 250;
const PROGRESS_MS = 2000;
/** The command stops waiting for repairs that have fetched nothing for this long. */
const STALLED_MS = 30_000;

/** A store's response to `GET /repair`. */
interface RepairJson {
  readonly fetchedBytes: number;
  readonly lostRanges: number;
  /** Stores of a release before `SINCE.fileRepairs` report neither list. */
  readonly lostFiles?: readonly { readonly path: string; readonly entriesMax: number }[];
  readonly lostAndFound?: readonly { readonly path: string; readonly sizeBytes: number }[];
  readonly scrub?: {
    readonly running: boolean;
    readonly files: number;
    readonly bytes: number;
    readonly checkedFiles: number;
    readonly checkedBytes: number;
    readonly corruptFiles: number;
    readonly failedFiles: number;
    readonly error?: string;
  };
  readonly quarantined: readonly {
    readonly regionId: number;
    readonly isLeader: boolean;
    readonly unrecoverable: readonly string[];
  }[];
}

interface StatusPort {
  readonly id: number;
  request<T>(method: 'GET' | 'POST', path: string): Promise<T>;
}

/** Runs `work` with the status ports of one store, or of all stores if `named` is undefined. */
function withStores(
  command: Command,
  named: number | undefined,
  work: (stores: readonly StatusPort[], asJson: boolean) => Promise<void>,
): Promise<void> {
  return withPd(command, async (api, options) => {
    const known = (await api.stores()).sort((a, b) => a.id - b.id);
    const chosen = known.filter(({ id }) => named === undefined || id === named);
    if (named !== undefined && chosen.length === 0) {
      const ids = known.map(({ id }) => id).join(', ');
      throw new TesseraError('CLI:NotFound', `store ${named} does not exist; the stores are ${ids}`);
    }
    const ports = chosen.map(({ id, status_address: address = '' }) => ({
      id,
      async request<T>(method: 'GET' | 'POST', path: string): Promise<T> {
        const fail = (why: string): never => {
          throw new TesseraError('CLI:NoAnswer', `store ${id}: ${why}`);
        };
        if (address === '') fail('it has no status port; set server.status-addr');
        const { status, text } = await api
          .requestStore(address, method, path)
          .catch((error: unknown) => fail(describeError(error)));
        if (status === 404) fail('it does not support this command, which requires a store of Tessera');
        if (status !== 200) fail(text || `status ${status}`);
        return JSON.parse(text) as T;
      },
    }));
    await work(ports, isJson(options));
  });
}

export function scrubCommand(): Command {
  return new Command('scrub')
    .description('verify the checksums of all SST and blob files now, and wait for the repair of any corruption')
    .argument('<store>', 'store ID, or "all" to scrub every store in turn')
    .action((store: string, _: unknown, command: Command) =>
      withStores(command, store === 'all' ? undefined : parseId('store', store), async (stores, asJson) => {
        const results: object[] = [];
        const failed: number[] = [];
        for (const port of stores) {
          try {
            const state = await scrub(port);
            results.push({ store: port.id, ...state.scrub, quarantined: state.quarantined });
            if (!asJson) print(summaryOf(port.id, state));
            if (state.lostRanges > 0 || state.scrub?.failedFiles !== 0) failed.push(port.id);
          } catch (error) {
            terminal.err(`${describeError(error)}\n`);
            failed.push(port.id);
          }
        }
        if (asJson) print(json(results));
        if (failed.length > 0) {
          throw new TesseraError('CLI:NoAnswer', `store ${failed.join(', ')} could not be fully verified and repaired`);
        }
      }),
    );
}

/** Resolves when the scrub has ended, and the repairs have finished or make no progress. */
async function scrub({ id, request }: StatusPort): Promise<RepairJson> {
  const { clock } = createNodeEnv({ log: silentLogger });
  let state = await request<RepairJson>('POST', '/repair/scrub');
  let printedMs = Number.NEGATIVE_INFINITY;
  let progressedMs = clock.monotonicMs();
  for (;;) {
    const { scrub: progress, quarantined, lostRanges, fetchedBytes } = state;
    if (progress === undefined) throw new TesseraError('CLI:NoAnswer', `store ${id} restarted during the scrub`);
    const nowMs = clock.monotonicMs();
    const isHopeless = quarantined.length > 0 && quarantined.every(({ unrecoverable }) => unrecoverable.length > 0);
    if (!progress.running && (lostRanges === 0 || isHopeless || nowMs - progressedMs > STALLED_MS)) return state;
    if (nowMs - printedMs >= PROGRESS_MS) {
      printedMs = nowMs;
      const { checkedFiles, files, checkedBytes, bytes, running } = progress;
      const percent = Math.floor((100 * checkedBytes) / Math.max(1, bytes));
      const doing = running
        ? `${percent}% (${checkedFiles} of ${plural(files, 'file')})`
        : `repairing ${plural(quarantined.length, 'replica')}`;
      terminal.err(`store ${id}: ${doing}\n`);
    }
    await sleep(clock, POLL_MS);
    state = await request<RepairJson>('GET', '/repair');
    if (progress.running || state.fetchedBytes !== fetchedBytes) progressedMs = clock.monotonicMs();
  }
}

function summaryOf(id: number, { scrub: progress, quarantined, lostRanges }: RepairJson): string {
  const { files = 0, bytes = 0, corruptFiles = 0, failedFiles = 0, error } = progress ?? {};
  const repaired = corruptFiles > 0 && lostRanges === 0 ? ' and repaired' : '';
  return [
    `store ${id}: verified ${plural(files - failedFiles, 'file')} (${formatSize(bytes)}), ${corruptFiles} corrupt${repaired}`,
    ...(failedFiles > 0 ? [`  ${plural(failedFiles, 'file')} could not be read: ${error}`] : []),
    ...quarantined.flatMap(({ regionId, unrecoverable }) =>
      unrecoverable.length === 0
        ? [`  region ${regionId} is waiting for an intact replica`]
        : unrecoverable.map((keys) => `  region ${regionId}: no replica has ${keys}`),
    ),
  ].join('\n');
}

export function acceptLossCommand(): Command {
  return new Command('accept-loss')
    .description('make corrupt key ranges without an intact copy readable again; their keys may be missing or outdated')
    .argument('<store>', 'ID of the store that leads the affected regions, which the read error names')
    .option('--yes', 'accept the loss; without this option, the command only shows what it would discard')
    .action((store: string, { yes }: { yes?: boolean }, command: Command) =>
      withStores(command, parseId('store', store), async (stores, asJson) => {
        for (const { id, request } of stores) {
          const { quarantined, lostFiles = [], lostAndFound = [] } = await request<RepairJson>('GET', '/repair');
          const found = quarantined.flatMap(({ isLeader, unrecoverable }) => (isLeader ? unrecoverable : []));
          const ranges = yes === true ? await request<string[]>('POST', '/repair/accept-loss') : found;
          if (ranges.length === 0 && found.length === 0) {
            throw new TesseraError(
              'CLI:NotFound',
              `store ${id} leads no region in which all replicas have confirmed a loss; see tessera ctl store scrub all`,
            );
          }
          const verb = yes === true ? 'accepted the loss of' : 'with --yes, this accepts the loss of';
          const lines = ranges.map((keys) => `${verb} ${keys}`);
          if (ranges.length === 0) lines.push('nothing is lost any more, because the files are readable again');
          else if (yes !== true) {
            lines.push(
              ...lostFiles.map(({ path, entriesMax }) => `it discards up to ${entriesMax} entries that need ${path}`),
              'keys in these ranges may then be missing, outdated or undeleted',
              ...(lostFiles.length > 0
                ? ['to undo the loss instead, put intact files back and restart the store']
                : []),
              ...lostAndFound.map(({ path, sizeBytes }) => `it keeps ${path} (${formatSize(sizeBytes)})`),
            );
          }
          print(asJson ? json({ accepted: yes === true, ranges, lostFiles, lostAndFound }) : lines.join('\n'));
        }
      }),
    );
}
