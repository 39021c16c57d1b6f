/** The prices of requests in request units, which are the defaults of PD's clients. */

/** Request units per millisecond of CPU time. */
export const UNITS_A_MS: number = 1 / 3;
export const UNITS_A_WRITTEN_BYTE: number = 1 / 1024;
const UNITS_A_READ = 1 / 8;
const UNITS_A_READ_BYTE = 1 / 65_536;
const UNITS_A_WRITE = 1;

/** The key under which PD publishes the settings of its clients' resource control. */
export const CONTROLLER_CONFIG_KEY = 'resource_group/controller';

/** The default `request-unit` section of those settings. */
export const DEFAULT_UNIT_PRICES = {
  'read-base-cost': UNITS_A_READ,
  'read-per-batch-base-cost': 1 / 2,
  'read-cost-per-byte': UNITS_A_READ_BYTE,
  'write-base-cost': UNITS_A_WRITE,
  'write-per-batch-base-cost': 1,
  'write-cost-per-byte': UNITS_A_WRITTEN_BYTE,
  'read-cpu-ms-cost': UNITS_A_MS,
};

export function unitsOf(reads: boolean, readBytes: number, writtenBytes: number): number {
  return readBytes * UNITS_A_READ_BYTE + (reads ? UNITS_A_READ : UNITS_A_WRITE + writtenBytes * UNITS_A_WRITTEN_BYTE);
}
