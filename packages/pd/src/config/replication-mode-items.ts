/** The `replication-mode` keys, for a cluster that spans two data centers. See `items.ts` for the conventions. */
import { duration, flag, integer, text } from '@tessera/base/config';

export const REPLICATION_MODE_ITEMS = {
  'replication-mode.replication-mode': text('majority', {
    about:
      'Replication mode: "majority", or "dr-auto-sync" to acknowledge a write only after both of two data centers have it.',
    oneOf: ['majority', 'dr-auto-sync'],
    spellings: { dr_auto_sync: 'dr-auto-sync' },
    online: true,
  }),
  'replication-mode.dr-auto-sync.label-key': text('', {
    about: 'Store label that identifies the data center of a store.',
    online: true,
  }),
  'replication-mode.dr-auto-sync.primary': text('', {
    about: 'Label value of the primary data center, which remains available if the other one fails.',
    online: true,
  }),
  'replication-mode.dr-auto-sync.dr': text('', {
    about: 'Label value of the disaster recovery (DR) data center.',
    online: true,
  }),
  'replication-mode.dr-auto-sync.primary-replicas': integer(0, { inert: true, online: true }),
  'replication-mode.dr-auto-sync.dr-replicas': integer(0, { inert: true, online: true }),
  'replication-mode.dr-auto-sync.wait-store-timeout': duration(60_000, {
    about: 'Time without heartbeats after which DR auto-sync considers a store down.',
    min: 1000,
    online: true,
  }),
  'replication-mode.dr-auto-sync.wait-recover-timeout': duration(0, {
    about: 'Minimum time in the async state before the cluster returns to synchronous replication.',
    online: true,
  }),
  'replication-mode.dr-auto-sync.pause-region-split': flag(false, {
    about: 'Pause region splits while the two data centers are not in sync.',
    online: true,
  }),
} as const;
