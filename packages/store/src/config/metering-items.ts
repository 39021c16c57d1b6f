/** Configuration keys of resource metering, the data source of TiDB's Top SQL. See `items.ts`. */
import { duration, flag, HOUR, integer, MINUTE, ONLINE, SECOND } from './item-kinds.ts';

export const METERING_ITEMS = {
  'resource-metering.precision': duration(SECOND, 'Length of the window over which the usage of a tag is summed.', {
    min: 100,
    max: HOUR,
    ...ONLINE,
  }),
  'resource-metering.report-receiver-interval': duration(
    MINUTE,
    'Interval at which the finished windows are sent to subscribers.',
    { min: 500, max: 500 * HOUR, ...ONLINE },
  ),
  'resource-metering.max-resource-groups': integer(
    100,
    'Number of tags with the highest usage that are reported for each window. The rest are summed in one record.',
    { min: 0, max: 5000, ...ONLINE },
  ),
  'resource-metering.enable-network-io-collection': flag(
    false,
    'Also report network bytes and logical bytes, and the usage of each region.',
    ONLINE,
  ),
} as const;
