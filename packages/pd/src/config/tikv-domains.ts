/** The keys for which PD 8.5 accepts more values than Tessera supports, according to `Adjust` and `Validate` of its config. */
import type { TikvDomain } from '@tessera/base/config';
import type { ConfigKey } from './items.ts';

const ANY: TikvDomain = { min: 0, max: Number.POSITIVE_INFINITY };
const ANY_OR_DEFAULT: TikvDomain = { ...ANY, zero: 'default' };

export const TIKV_DOMAINS: { readonly [K in ConfigKey]?: TikvDomain } = {
  'election-interval': ANY_OR_DEFAULT,
  lease: ANY_OR_DEFAULT,
  'max-request-bytes': ANY_OR_DEFAULT,
  'pd-server.gc-tuner-threshold': ANY,
  'pd-server.server-memory-limit': ANY,
  'pd-server.server-memory-limit-gc-trigger': ANY,
  'quota-backend-bytes': ANY_OR_DEFAULT,
  'replication-mode.dr-auto-sync.wait-store-timeout': ANY,
  'replication.max-replicas': { zero: 'default' },
  'schedule.hot-regions-write-interval': ANY_OR_DEFAULT,
  'schedule.patrol-region-interval': ANY_OR_DEFAULT,
  'schedule.patrol-region-worker-count': { zero: 'default' },
  'schedule.slow-store-evicting-affected-store-ratio-threshold': ANY,
  'security.encryption.data-key-rotation-period': ANY_OR_DEFAULT,
  'tick-interval': ANY_OR_DEFAULT,
  'tso-save-interval': ANY_OR_DEFAULT,
  'tso-update-physical-interval': ANY_OR_DEFAULT,
};
