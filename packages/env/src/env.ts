/** All ports together. */

import type { Logger } from '@tessera/base';
import type { Compressor } from './compression.ts';
import type { Helpers } from './helpers.ts';
import type { Machine } from './machine.ts';
import type { CertificateValidity, Network, TlsMaterial } from './network.ts';
import type { Ownership } from './ownership.ts';
import type { Clock, Disk, Memory, Random, Tasks } from './ports.ts';
import type { Profiler } from './profiler.ts';

/** All ports as one value, which `createStore(env, config)` and `createPd(env, config)` take. */
export interface Env {
  readonly clock: Clock;
  readonly random: Random;
  readonly disk: Disk;
  /** Caches of open files that register here close some of them when `disk` runs out of file descriptors. */
  readonly descriptorCaches?: Set<{ giveBack(): Promise<void> }>;
  readonly network: Network;
  readonly tasks: Tasks;
  readonly helpers: Helpers;
  /** If absent, even large raft messages are compressed on the event loop. */
  readonly compressor?: Compressor | undefined;
  /** If absent, memory use is neither limited nor monitored. */
  readonly memory?: Memory | undefined;
  /** If absent, no hardware or load information is reported. */
  readonly machine?: Machine | undefined;
  /** If absent, CPU and heap profiling are unavailable. */
  readonly profiler?: Profiler | undefined;
  /** Throws if the material is malformed or the key does not match the certificate. If absent, neither is checked. */
  readonly inspectTls?: ((material: TlsMaterial) => CertificateValidity) | undefined;
  /** Returns a name by which an operator can find this process. */
  readonly describeProcess?: () => string;
  /** @internal If absent, the kind of `disk` determines how the handles of an embedded database find its owner. */
  readonly ownership?: Ownership;
  readonly log: Logger;
}
