/** The options that several kinds of call share, and the names from other databases for which an error gives advice. */

import { advise } from './option-check.ts';

export const RANGE = { prefix: true, start: true, end: true } as const;
export const SCAN = { ...RANGE, limit: true, reverse: true, keyOnly: true, pageSize: true } as const;

export const TTL_NAMES =
  'ttl ttlSeconds ttlSecs ttlMs ex px expire expires expiry expireIn expiresIn expireAt expiresAt expirationTtl';
export const CONDITION_NAMES = 'nx xx ifNotExists ifAbsent ifExists';
export const BOUNDS = advise(
  'startKey endKey gt gte lt lte to key keyPrefix startsWith range',
  'use prefix, or start and end',
);
export const SCAN_ADVICE = {
  ...BOUNDS,
  ...advise('from after before cursor offset skip', 'use start (inclusive) and end (exclusive)'),
  ...advise('desc descending direction order', 'use reverse: true'),
  ...advise('where filter match', 'a scan returns every key of its range'),
};
