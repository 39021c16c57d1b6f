/**
 * Keeps a data directory usable by its owner when root works in it, as with `sudo tessera import`. Like SQLite with its
 * journals, root gives each entry that it creates to the user and group of the directory that contains it.
 */
import fs from 'node:fs';
import { dirname } from 'node:path';

/** Call it right after creating `path`, before anything is written, so that a kill leaves no data that belongs to root. */
export function inheritOwner(path: string): void {
  if (process.geteuid?.() !== 0) return;
  try {
    const { uid, gid } = fs.statSync(dirname(path));
    if (uid === 0 && gid === 0) return;
    const entry = fs.lstatSync(path);
    // A link may lead to a file that this process has not created.
    if (entry.uid === 0 && (entry.isDirectory() || (entry.isFile() && entry.nlink === 1)))
      fs.lchownSync(path, uid, gid);
  } catch {
    // The file system has no owners, or this root has no right to change them, as in some containers.
  }
}
