/** Reads a directory as a thief of its disk would. */
import { latin1 } from '@tessera/base';
import { type Disk, DiskError } from '@tessera/env';

/** Yields every file under `path`. Files that a running server removes meanwhile are skipped. */
export async function* rawFiles(disk: Disk, path: string): AsyncGenerator<{ path: string; bytes: Uint8Array }> {
  if (path.endsWith('space_placeholder_file') || path.endsWith('.sock')) return;
  try {
    if ((await disk.stat(path))?.directory !== true) yield { path, bytes: await disk.readFile(path) };
    else for (const name of await disk.list(path)) yield* rawFiles(disk, `${path}/${name}`);
  } catch (error) {
    if (!(error instanceof DiskError) || error.errno !== 'ENOENT') throw error;
  }
}

/** Returns the files that contain `text`: as it is, in hex, or in an encoded key, which has 0xff after every eight bytes. */
export async function filesContaining(disk: Disk, directory: string, text: string): Promise<string[]> {
  const pattern = new RegExp(`${[...text].join('\xff?')}|${Buffer.from(text).toString('hex')}`, 'i');
  const found: string[] = [];
  for await (const { path, bytes } of rawFiles(disk, directory)) if (pattern.test(latin1(bytes))) found.push(path);
  return found;
}
