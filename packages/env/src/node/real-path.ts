/** Resolves the symbolic links in a path that need not exist yet. */
import { realpath } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';

/** `path` must be absolute. The part of it that cannot be resolved is kept as it is. */
export async function realPathOf(path: string): Promise<string> {
  const parent = dirname(path);
  return await realpath(path).catch(async () =>
    parent === path ? path : join(await realPathOf(parent), basename(path)),
  );
}
