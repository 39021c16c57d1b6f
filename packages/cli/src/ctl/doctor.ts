/** `ctl doctor` and `ctl events`: the console's lists of problems and of recent events, for terminals and scripts. */

import { setTimeout } from 'node:timers/promises';
import { describeError, plural, TesseraError, visible } from '@tessera/base';
import { PD_ISOLATED, PD_RETIRED } from '@tessera/codec/error-texts';
import { type ClusterEvent, type Overview, type Problem, REGIONS_NOT_CHECKED } from '@tessera/dashboard/api';
import type { Command } from 'commander';
import { UsageError } from '../common/failure.ts';
import { json, print } from '../common/terminal.ts';
import { memoryProblems } from './doctor-memory.ts';
import { problemsUnderTikvPd } from './doctor-tikv-pd.ts';
import { table } from './listing.ts';
import { ApiCommand, type PdApi } from './pd-api.ts';
import { isJson, timeoutOf, withPdOf } from './session.ts';

const LEVELS = { bad: 'critical', warn: 'warning', info: 'info' } as const;
const SURVEY_ATTEMPTS = 60;
const SURVEY_POLL_MS = 1000;

export function doctorCommand(): Command {
  return new ApiCommand('doctor')
    .description(
      'list the problems of the cluster and their remedies; the exit code is 1 if any is critical or a warning',
    )
    .option('--ignore-warnings', 'exit with code 1 only for critical problems')
    .apiAction(async (api, { ignoreWarnings }: { readonly ignoreWarnings?: boolean }) => {
      // This fails at once if no member is reachable, whereas a client would keep trying.
      const isTikv = await api.isTikvPd();
      const ofClient = await problemsOfClient(api);
      const reporting = isTikv ? problemsUnderTikvPd(api, Date.now()) : problemsOfConsole(api);
      const reported = await reporting.catch((error: unknown) => {
        // A PD that has no leader cannot report anything else.
        if (ofClient.length === 0 || !(error instanceof TesseraError) || error.code !== 'CLI:PdRefused') throw error;
        return [];
      });
      const ofMemory = isTikv || ofClient.length > 0 ? [] : await memoryProblems(api);
      const problems = [...ofClient, ...reported];
      // PD lists the most severe problems first, so the warnings end where the notes begin.
      problems.splice(problems.findLastIndex(({ level }) => level !== 'info') + 1, 0, ...ofMemory);
      const found = problems.map(({ level, what, todo }) => ({ level: LEVELS[level], problem: what, remedy: todo }));
      if (isJson(api.options)) print(json({ problems: found }));
      else if (found.length === 0) print('no problems found');
      else for (const { level, problem, remedy } of found) print(`${level}: ${visible(problem)}\n  ${visible(remedy)}`);
      const { length } = found.filter(({ level }) => level === 'critical' || (level === 'warning' && !ignoreWarnings));
      if (length > 0) throw new TesseraError('CLI:Unhealthy', `found ${plural(length, 'problem')}`);
    });
}

/** Does what every client does first: it finds the leader of PD, and obtains a timestamp. */
async function problemsOfClient({ target }: PdApi): Promise<Problem[]> {
  try {
    await withPdOf(target, (pd) => pd.getTimestamp({ timeoutMs: timeoutOf(target.options) }));
    return [];
  } catch (error) {
    if (!(error instanceof TesseraError) || error instanceof UsageError || error.name === 'RefusedError') throw error;
    const reason = describeError(error);
    const what = `PD issues no timestamps, so no transaction can begin: ${reason}.`;
    return [{ level: 'bad', what, todo: remedyFor(reason) }];
  }
}

function remedyFor(reason: string): string {
  if (PD_RETIRED.isIn(reason))
    return 'Stop Tessera\'s PD, and restart TiKV\'s PD and the stores, to complete "migrate pd revert".';
  if (PD_ISOLATED.isIn(reason))
    return 'Start the stores, or repair the network between them and PD. If a recovery has replaced this PD, stop it.';
  return "Check the logs of PD's members, and that clients can reach their advertised URLs. A majority must be running. If it is lost permanently, start the member with the newest data with --force-new-cluster.";
}

/** In a large cluster, PD responds before it has checked all regions. A verdict without them would be wrong. */
async function problemsOfConsole(api: PdApi): Promise<readonly Problem[]> {
  for (let attempt = 0; attempt < SURVEY_ATTEMPTS; attempt++) {
    const { problems, stores } = await api.get<Overview>('/dashboard/api/overview');
    // The console merely notes that a new cluster has no store yet, but such a cluster must not pass a check.
    if (stores.length === 0) return problems.map((problem) => ({ ...problem, level: 'bad' }));
    if (!problems.some(({ what }) => what === REGIONS_NOT_CHECKED)) return problems;
    await setTimeout(SURVEY_POLL_MS);
  }
  throw new TesseraError('CLI:Unhealthy', 'PD has not finished checking the regions after a minute: try again');
}

export function eventsCommand(): Command {
  return new ApiCommand('events')
    .description('list recent failovers, repairs, copies, and changes of members, settings and users, the oldest first')
    .apiAction(async (api) => {
      const events = (await api.get<ClusterEvent[]>('/dashboard/api/events')).reverse();
      if (isJson(api.options)) return print(json(events));
      const rows = events.map(({ atMs, kind, user = '', what }) => [
        new Date(atMs).toISOString().replace(/\.\d+/, ''),
        kind,
        user,
        visible(what),
      ]);
      print(rows.length === 0 ? 'there are no events' : table(['TIME', 'KIND', 'USER', 'EVENT'], rows));
    });
}
