/** Parses and validates the options of `npm run sim`. */
import { parseArgs } from 'node:util';
import { LOAD_NAMES, type LoadName } from '../balance/loads.ts';
import { MUTANTS } from '../mutants/mutants.ts';
import { SCENARIOS, type ScenarioName } from '../scenarios/scenarios.ts';
import { parseIds, USUAL_SECONDS } from './plan.ts';

export const HELP = `usage: npm run sim -- [SEED] [options]         runs seeds from SEED (1) on
       npm run sim -- --mutants [NAME,...]    breaks the product on purpose; every mutant must be caught
       npm run sim -- --mutants 2/7           the same for the second of seven parts of the mutants
       npm run sim -- --schedulers [LOAD]     schedulers beside each other on model stores, under loads of days
       npm run sim -- --settling [SEED]       checks that the schedulers stop moving under a steady load
       npm run sim -- --spreading [SEED]      checks that a drawn load spreads over the stores, also after an event
       npm run sim -- --copy [SEED]           runs "tessera copy" between two clusters under faults
       npm run sim -- --members [SEED]        runs the procedures for PD's members under power loss
       npm run sim -- --list                  scenarios by name

  --scenario NAME[,NAME...]|all   where seeds run (mix)
  --seeds N                       how many; with --mutants: at most for each (1; 200); with --schedulers: their mean
  --minutes N                     for N minutes of CPU time instead
  --seconds N                     virtual length of the time of trouble (20, or 2 to 20 as a general scenario draws)
  --twice                         runs each seed again in a process of its own: the traces must be equal
  --keep IDS                      only these items of the plan happen, as in 3-7,12
  --trace                         prints what happened
  --drawn                         prints the thresholds, settings and features that the seed has drawn
  --probes                        counts the runs that reach each probe, and fails if none does
  --coverage                      reports the lines of the core packages that the runs execute
  --no-shrink                     does not look for a smaller plan that fails too
  --help                          this text

A failure prints the line that replays it. Exit code: 0 all passed, 1 something failed, 2 bad arguments.
`;

export type Command =
  | { readonly kind: 'help' | 'list' }
  | { readonly kind: 'coverage'; readonly args: readonly string[] }
  | { readonly kind: 'schedulers'; readonly load: LoadName | undefined; readonly seeds: number }
  | { readonly kind: 'settling' | 'spreading'; readonly from: number; readonly seeds: number }
  | {
      readonly kind: 'copy';
      readonly from: number;
      readonly seeds: number;
      readonly seconds: number;
      readonly trace: boolean;
    }
  | {
      readonly kind: 'members';
      readonly from: number;
      readonly seeds: number;
      readonly minutes: number | undefined;
      readonly trace: boolean;
    }
  | {
      readonly kind: 'mutants';
      readonly names: readonly string[] | undefined;
      readonly seeds: number;
      readonly seconds: number | undefined;
    }
  | {
      readonly kind: 'run';
      readonly from: number;
      readonly scenarios: readonly ScenarioName[];
      readonly seeds: number;
      readonly minutes: number | undefined;
      readonly seconds: number | undefined;
      readonly keep: ReadonlySet<number> | undefined;
      readonly twice: boolean;
      readonly trace: boolean;
      readonly drawn: boolean;
      readonly probes: boolean;
      readonly shrink: boolean;
    };

/** The arguments are invalid. The message names the argument and the problem. */
export class UsageError extends Error {
  override name = 'UsageError';
}

const NAMES = Object.keys(SCENARIOS) as ScenarioName[];

export function parseCommand(args: readonly string[]): Command {
  const { values, positionals } = parse(args);
  if (values.help) return { kind: 'help' };
  if (values.list) return { kind: 'list' };
  if (values.coverage) {
    const rest = args.filter((arg) => arg !== '--coverage');
    parseCommand(rest);
    return { kind: 'coverage', args: rest };
  }
  const [first, ...more] = positionals;
  if (more.length > 0) throw new UsageError(`one argument beside the options, not also "${more.join(' ')}"`);
  const seconds = numberOf('--seconds', values.seconds);
  const seeds = numberOf('--seeds', values.seeds);
  if (values.mutants) {
    const names = first === undefined ? undefined : mutantsOf(first);
    return { kind: 'mutants', names, seeds: seeds ?? 200, seconds };
  }
  if (values.schedulers) {
    const load = LOAD_NAMES.find((name) => name === first);
    if (load !== first) throw new UsageError(`no load "${first}"; there are ${LOAD_NAMES.join(', ')}`);
    return { kind: 'schedulers', load, seeds: seeds ?? 1 };
  }
  if (values.settling || values.spreading)
    return {
      kind: values.settling ? 'settling' : 'spreading',
      from: numberOf('the seed', first) ?? 1,
      seeds: seeds ?? 1,
    };
  if (values.copy)
    return {
      kind: 'copy',
      from: numberOf('the seed', first) ?? 1,
      seeds: seeds ?? 1,
      seconds: seconds ?? USUAL_SECONDS,
      trace: values.trace,
    };
  const minutes = numberOf('--minutes', values.minutes);
  if (values.members) {
    const count = seeds ?? (minutes === undefined ? 1 : Number.POSITIVE_INFINITY);
    return { kind: 'members', from: numberOf('the seed', first) ?? 1, seeds: count, minutes, trace: values.trace };
  }
  const keep = values.keep === undefined ? undefined : parseIds(values.keep);
  if (values.keep !== undefined && keep === undefined) {
    throw new UsageError(`--keep takes ids and ranges as in 3-7,12, not "${values.keep}"`);
  }
  return {
    kind: 'run',
    from: numberOf('SEED', first) ?? 1,
    scenarios: scenariosOf(values.scenario),
    seeds: seeds ?? (minutes === undefined ? 1 : Number.POSITIVE_INFINITY),
    minutes,
    seconds,
    keep,
    twice: values.twice,
    trace: values.trace,
    drawn: values.drawn,
    probes: values.probes,
    shrink: !values['no-shrink'],
  };
}

function parse(args: readonly string[]) {
  try {
    return parseArgs({
      args: [...args],
      allowPositionals: true,
      options: {
        scenario: { type: 'string', default: 'mix' },
        seeds: { type: 'string' },
        minutes: { type: 'string' },
        seconds: { type: 'string' },
        twice: { type: 'boolean', default: false },
        keep: { type: 'string' },
        trace: { type: 'boolean', default: false },
        drawn: { type: 'boolean', default: false },
        probes: { type: 'boolean', default: false },
        coverage: { type: 'boolean', default: false },
        'no-shrink': { type: 'boolean', default: false },
        list: { type: 'boolean', default: false },
        mutants: { type: 'boolean', default: false },
        schedulers: { type: 'boolean', default: false },
        spreading: { type: 'boolean', default: false },
        settling: { type: 'boolean', default: false },
        members: { type: 'boolean', default: false },
        copy: { type: 'boolean', default: false },
        help: { type: 'boolean', short: 'h', default: false },
      },
    });
  } catch (error) {
    // Keep only the first sentence. The rest of Node's message is advice that does not apply here.
    const [text = ''] = (error as Error).message.split(/[.\n]/);
    throw new UsageError(text);
  }
}

function numberOf(what: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const number = Number(text);
  if (!Number.isSafeInteger(number) || number <= 0) {
    throw new UsageError(`${what} must be a positive whole number, not "${text}"`);
  }
  return number;
}

function scenariosOf(text: string): readonly ScenarioName[] {
  if (text === 'all') return NAMES;
  const wanted = text.split(',');
  const strange = wanted.find((name) => !NAMES.includes(name as ScenarioName));
  if (strange !== undefined) throw new UsageError(`no scenario "${strange}"; there are all, ${NAMES.join(', ')}`);
  return wanted as ScenarioName[];
}

/** Returns the mutants of a list of names, or of a part of all of them, such as `2/7`. */
function mutantsOf(text: string): string[] {
  const all = MUTANTS.map(({ name }) => name);
  const [part = 0, parts = 0] = /^\d+\/\d+$/.test(text) ? text.split('/').map(Number) : [];
  if (part >= 1 && part <= parts) return all.filter((_, i) => Math.floor((i * parts) / all.length) === part - 1);
  const names = text.split(',');
  const unknown = names.find((name) => !all.includes(name));
  if (unknown !== undefined) throw new UsageError(`no mutant "${unknown}"; there are ${all.join(', ')}`);
  return names;
}
