/** Loads the native modules that benchmarks compare against. They are large, so they are not project dependencies. */
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';

/** Loads a module from the directory `BENCH_PEERS`, or from the project's own dependencies. */
export function peerModule(name: string): unknown {
  const peers = process.env['BENCH_PEERS'];
  const ours = join(import.meta.dirname, '../../packages/engine/index.js');
  const places = peers === undefined ? [ours] : [join(resolve(peers), 'index.js'), ours];
  for (const place of places) {
    try {
      return createRequire(place)(name);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'MODULE_NOT_FOUND') throw error;
    }
  }
  throw Object.assign(new Error(`${name} is not installed`), { code: 'MODULE_NOT_FOUND' });
}
