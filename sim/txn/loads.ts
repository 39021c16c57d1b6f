/** Workloads of transactions by name. */

import { must } from '@tessera/base';
import type { StoreConfig } from '@tessera/store';
import type { LoadName } from '../scenarios/scenario.ts';
import { ConstraintLoad } from '../tables/constraint-load.ts';
import { Tables } from '../tables/tables.ts';
import type { SharedPlace } from '../world/shared-place.ts';
import { Bank } from './bank.ts';
import { Collector } from './collector.ts';
import { Counters } from './counters.ts';
import { Deadlocks } from './deadlocks.ts';
import { Feeds } from './feeds.ts';
import type { Fleet } from './fleet.ts';
import { Ledger } from './ledger.ts';
import { Lists } from './lists.ts';
import { Logs } from './logs.ts';
import { Modes } from './modes.ts';
import { Serializable } from './serializable.ts';
import type { TxnLoad } from './txn-load.ts';

export interface LoadTerms {
  readonly fleet: Fleet;
  /** True if the run injects no faults. */
  readonly calm: boolean;
  /** Scales the probability that a client crashes in a commit. */
  readonly mishaps: number;
  readonly config: Partial<StoreConfig>;
  readonly seed: number;
  /** The backup storage. */
  readonly place: SharedPlace | undefined;
}

export function createLoad(name: LoadName, { fleet, calm, mishaps, config, seed, place }: LoadTerms): TxnLoad {
  const options = { fleet, calm, deaths: 0.1 * mishaps };
  switch (name) {
    case 'lists':
      return new Lists(options, { steps: 4, appends: 0.6 });
    case 'coordinators':
      return new Lists({ ...options, deaths: 0.6 }, { steps: 6, appends: 0.9 });
    case 'counters':
      return new Counters(options);
    case 'deadlocks':
      return new Deadlocks(options);
    case 'collector':
      return new Collector(options, config['gc.enable-compaction-filter'] !== true);
    case 'feeds':
      return new Feeds(options);
    case 'logs':
      return new Logs(options, must(place, 'a log backup has a place'));
    case 'ledger':
      return new Ledger(options);
    case 'tables':
      return new Tables(options, seed);
    case 'constraints':
      return new ConstraintLoad(options, seed);
    case 'serializable':
      return new Serializable(options);
    case 'modes':
      return new Modes(options, seed);
    default:
      return new Bank(options);
  }
}
