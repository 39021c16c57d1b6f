/** What a service adds to the console (see `service-host.ts`). */
import type { Overview, Problem } from '@tessera/dashboard/api';
import type { Router } from '../port/router.ts';
import type { StoreReach } from './store-reach.ts';

export interface ConsoleExtension {
  /** An embedded database has other remedies than a cluster. */
  problems?(isEmbedded: boolean): Problem[];
  overview?(): Pick<Overview, 'backups' | 'lastBackupMs' | 'copy'>;
  /** The event log records each change of a condition, as an event of the kind `copy`. */
  conditions?(): Condition[];
  /** Registers routes. It is called when the console first receives a request that it has no route for. */
  loadPages?(router: Router, reach: StoreReach): Promise<void>;
}

export interface Condition {
  /** Identifies the condition in PD's stored facts, so it must not change between releases. */
  readonly name: string;
  /** The event that began the condition, or undefined while the condition does not hold. */
  readonly began: string | undefined;
  /** The event for its end, if that deserves one. */
  readonly ended?: string;
}
