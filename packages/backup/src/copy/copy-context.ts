/** What the parts of a copy share while a command holds the lease on the target. */
import type { Client } from '@tessera/client';
import type { BulkCluster } from '../common/bulk-cluster.ts';
import type { CopyScope } from './copy-scope.ts';
import type { TargetLease } from './target-lease.ts';

export interface CopyContext {
  /** Its client has unprefixed keys. */
  readonly source: BulkCluster;
  readonly lease: TargetLease;
  readonly scope: CopyScope;
  /** The size up to which data is collected in memory before it is written. */
  readonly bufferBytes: number;
  /** Returns a client for a keyspace of the source. */
  sourceClientOf(keyspaceId: number | undefined): Client;
}
