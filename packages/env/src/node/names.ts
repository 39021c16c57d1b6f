/** The `open` flags and the file name order that both Node implementations of the disk port share. */

import { constants } from 'node:fs';
import { compareBytes } from '@tessera/base';
import type { OpenMode } from '../ports.ts';

export const OPEN_FLAGS: Readonly<Record<OpenMode, number>> = {
  read: constants.O_RDONLY,
  'read-write': constants.O_RDWR,
  create: constants.O_RDWR | constants.O_CREAT | constants.O_EXCL,
  'open-or-create': constants.O_RDWR | constants.O_CREAT,
  reuse: constants.O_RDWR,
};

/** The flags with which a directory is opened for a sync. On Windows, FlushFileBuffers requires write access. */
export const DIRECTORY_SYNC_FLAGS: number =
  process.platform === 'win32' ? constants.O_RDWR : constants.O_RDONLY | constants.O_DIRECTORY;

/** Sorts names by their UTF-8 bytes. JavaScript's default order compares UTF-16 code units. */
export function sortedNames(names: readonly string[]): string[] {
  return names
    .map((name) => Buffer.from(name))
    .sort(compareBytes)
    .map((name) => name.toString());
}
