/** Validates the data directory of a playground. Errors explain a mismatch in terms of the playground's options. */
import { plural, TesseraError } from '@tessera/base';
import { type Disk, DiskError, makeDurableDirectory } from '@tessera/env';
import { readIdent, type StoreIdent, writeIdent } from '@tessera/store/ident';
import { UsageError } from '../common/failure.ts';

const ELSEWHERE = 'or choose another --data-dir';
const FLAGS_OF_API = { V1: '--api-version 1', V1ttl: '--enable-ttl', V2: '--api-version 2' } as const;

export function storeDirectory(dataDir: string, index: number): string {
  return `${dataDir}/store-${index + 1}`;
}

function namesIn(disk: Disk, dataDir: string): Promise<readonly string[]> {
  return disk.list(dataDir).catch((error: unknown) => {
    if (error instanceof DiskError && error.errno === 'ENOENT') return [];
    throw error;
  });
}

/** Checks that existing data matches the options. It must run before anything is written to the directory. */
export async function checkDirectory(
  disk: Disk,
  dataDir: string,
  { stores, pds }: { readonly stores: number; readonly pds: number },
): Promise<void> {
  const names = await namesIn(disk, dataDir);
  const found = names.filter((name) => /^store-\d+$/.test(name)).length;
  if (found === 0) return;
  if (!names.includes('pd')) {
    throw new UsageError(`${dataDir} holds stores without their placement driver: restore ${dataDir}/pd, ${ELSEWHERE}`);
  }
  const members = names.filter((name) => /^pd(-\d+)?$/.test(name)).length;
  if (members > pds) {
    throw new UsageError(
      `${dataDir} holds a placement driver of ${plural(members, 'member')}: add --pds ${members}, ${ELSEWHERE}`,
    );
  }
  if (found !== stores) {
    const count = plural(found, 'store');
    throw new UsageError(`${dataDir} holds a playground of ${count}: add --stores ${found}, ${ELSEWHERE}`);
  }
}

/** Translates a PD startup error into the error to show to the user. */
export function directoryFault(error: unknown, dataDir: string): unknown {
  if (!(error instanceof DiskError) || error.errno !== 'ELOCKED') return error;
  const text = `${dataDir} is in use by another process: stop that playground first, ${ELSEWHERE}`;
  return new TesseraError('CLI:InUse', text, { cause: error });
}

/**
 * Assigns IDs to new stores, so that IDs, ports and directories are in the same order. Stores that start concurrently
 * would otherwise get their IDs in arbitrary order. `allocate` returns the first of `count` consecutive IDs.
 */
export async function nameStores(
  disk: Disk,
  dataDir: string,
  clusterId: bigint,
  stores: number,
  allocate: (count: number) => Promise<number>,
): Promise<void> {
  const directories = Array.from({ length: stores }, (_, i) => storeDirectory(dataDir, i));
  const idents = await Promise.all(directories.map((directory) => readIdent(disk, directory)));
  const foreign = idents.findIndex((ident) => ident !== undefined && ident.clusterId !== clusterId);
  if (foreign >= 0) {
    const text = `${directories[foreign]} belongs to a different cluster than ${dataDir}/pd`;
    throw new UsageError(`${text}: restore the matching directory, ${ELSEWHERE}`);
  }
  const unnamed = directories.filter((_, i) => idents[i] === undefined);
  if (unnamed.length === 0) return;
  let storeId = await allocate(unnamed.length);
  for (const directory of unnamed) {
    await makeDurableDirectory(disk, directory);
    const ident = { clusterId, storeId, region: undefined, bootstrapped: false, engineUsed: false };
    await writeIdent(disk, directory, ident);
    storeId++;
  }
}

/** Translates a store startup error. The usual cause is data that was written with a different API version. */
export async function storeFault(
  error: unknown,
  disk: Disk,
  dataDir: string,
  api: NonNullable<StoreIdent['api']>,
): Promise<unknown> {
  const known = (await readIdent(disk, storeDirectory(dataDir, 0)).catch(() => undefined))?.api;
  if (known === undefined || known === api) return error;
  const text = `${dataDir} holds data that was written with ${FLAGS_OF_API[known]}: start it with that option, ${ELSEWHERE}`;
  return new UsageError(text);
}
