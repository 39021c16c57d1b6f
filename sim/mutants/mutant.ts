/** A deliberate bug that the simulator's checks must detect. */
import type { KvEngine } from '@tessera/engine';
import type { RaftstoreConfig } from '@tessera/raftstore';
import type { ScenarioName } from '../scenarios/scenarios.ts';
import type { SimDiskFaults } from '../world/sim-disk.ts';

export interface Mutant {
  readonly name: string;
  /** A description of the bug. */
  readonly what: string;
  /** The scenario that should detect it. */
  readonly scenario: ScenarioName;
  readonly config?: Partial<RaftstoreConfig>;
  readonly diskLies?: Pick<SimDiskFaults, 'syncLies' | 'namesLie'>;
  readonly wrapEngine?: (engine: KvEngine) => KvEngine;
  /** Replaces methods or removes a guard, and returns a function that undoes the change. */
  apply?(): () => void;
}
