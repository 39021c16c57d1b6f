/** Syncs by descriptor, because the file handles that Yarn Plug'n'Play substitutes for Node's cannot sync. */
import { fdatasync, fsync } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';

export function syncFile({ fd }: FileHandle, what: 'data' | 'all'): Promise<void> {
  return new Promise((resolve, reject) => {
    if (fd < 0) reject(Object.assign(new Error('the file is closed'), { code: 'EBADF' }));
    else (what === 'data' ? fdatasync : fsync)(fd, (error) => (error ? reject(error) : resolve()));
  });
}
