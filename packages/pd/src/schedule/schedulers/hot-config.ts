/**
 * The settings of the hot-region scheduler, with the names, defaults and errors of TiKV PD's `hot_region_config.go`.
 */
import { nameHint } from '@tessera/base';
import { type SchedulerConfig, SchedulerError } from './scheduler.ts';

export const HOT_REGION = 'balance-hot-region-scheduler';

export type Dimension = 'byte' | 'key' | 'query';

export interface HotConfig {
  /** A region with a rate per second below these minimums is not worth moving. */
  readonly 'min-hot-byte-rate': number;
  readonly 'min-hot-key-rate': number;
  readonly 'min-hot-query-rate': number;
  /** The number of report intervals for which a move counts as pending, until store reports reflect it. */
  readonly 'max-zombie-rounds': number;
  /** Maximum number of hot peers considered per store. */
  readonly 'max-peer-number': number;
  /** A move must reduce the higher load of the two stores to this fraction of the source's load, or less. */
  readonly 'great-dec-ratio': number;
  /** A source's load must be above the mean, and a target's below it, by these factors. */
  readonly 'src-tolerance-ratio': number;
  readonly 'dst-tolerance-ratio': number;
  /** The dimensions by which stores are compared, most important first. */
  readonly 'read-priorities': readonly Dimension[];
  readonly 'write-leader-priorities': readonly Dimension[];
  readonly 'write-peer-priorities': readonly Dimension[];
  readonly 'forbid-rw-type': string;
  /** A region with more than this share of its store's load may be split. */
  readonly 'split-thresholds': number;
}

/** Includes settings that only TiKV PD's solver uses. They are stored and shown but have no effect. */
export const HOT_DEFAULTS: SchedulerConfig = {
  'min-hot-byte-rate': 100,
  'min-hot-key-rate': 10,
  'min-hot-query-rate': 10,
  'min-hot-cpu-rate': 10,
  'max-zombie-rounds': 3,
  'pending-weight': 1,
  'max-peer-number': 1000,
  'byte-rate-rank-step-ratio': 0.05,
  'key-rate-rank-step-ratio': 0.05,
  'query-rate-rank-step-ratio': 0.05,
  'cpu-rate-rank-step-ratio': 0.05,
  'count-rank-step-ratio': 0.01,
  'great-dec-ratio': 0.95,
  'minor-dec-ratio': 0.99,
  'src-tolerance-ratio': 1.05,
  'dst-tolerance-ratio': 1.05,
  'write-leader-priorities': ['query', 'byte'],
  'write-peer-priorities': ['byte', 'key'],
  'read-priorities': ['query', 'byte'],
  'strict-picking-store': 'true',
  'enable-for-tiflash': 'true',
  'rank-formula-version': 'v2',
  'forbid-rw-type': 'none',
  'split-thresholds': 0.2,
  'history-sample-duration': '5m0s',
  'history-sample-interval': '30s',
};

/** Returns a setting that was changed and has a meaning only when bytes, keys or queries are balanced, if there is one. */
export function trafficSettingOf(config: SchedulerConfig): string | undefined {
  return Object.keys(HOT_DEFAULTS).find(
    (name) =>
      /-priorities$|^min-hot-(byte|key|query)-rate$|^forbid-rw-type$/.test(name) &&
      String(config[name]) !== String(HOT_DEFAULTS[name]),
  );
}

function refuse(problem: string): never {
  throw new SchedulerError(`[PD:scheduler:ErrSchedulerConfig]wrong scheduler config, ${problem}`);
}

function checkPriorities(name: string, value: unknown): void {
  const known = name === 'write-peer-priorities' ? ['byte', 'key'] : ['byte', 'key', 'query'];
  if (!Array.isArray(value) || !value.every((each) => known.includes(each))) refuse('invalid scheduling dimensions');
  if (new Set(value).size !== value.length) refuse("priorities shouldn't be repeated");
  if (value.length < 2) refuse('priorities should have at least 2 dimensions');
}

const ONE_OF: Readonly<Record<string, readonly string[]>> = {
  'rank-formula-version': ['v1', 'v2'],
  'forbid-rw-type': ['none', 'read', 'write'],
  'strict-picking-store': ['true', 'false'],
  'enable-for-tiflash': ['true', 'false'],
};

/** Returns the settings with `changes` applied. Throws {@link SchedulerError} if a change is invalid. */
export function changedHotConfig(config: SchedulerConfig, changes: SchedulerConfig): SchedulerConfig {
  for (const [name, value] of Object.entries(changes)) {
    const known = HOT_DEFAULTS[name];
    if (known === undefined) {
      const hint = nameHint(name, Object.keys(HOT_DEFAULTS), 'settings');
      refuse(`unknown setting ${name}; ${hint}`);
    }
    if (Array.isArray(known)) checkPriorities(name, value);
    else if (typeof known === 'number' && !(typeof value === 'number' && value >= 0)) refuse(`invalid ${name}`);
    else if (ONE_OF[name]?.includes(String(value)) === false)
      refuse(`invalid ${name}; expected one of: ${ONE_OF[name]?.join(', ')}`);
  }
  return { ...config, ...changes };
}
