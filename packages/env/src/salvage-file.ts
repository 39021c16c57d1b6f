/** Reads a file that may have bad sectors, so that recovery loses only those sectors. */
import { isUnreadable } from './faults.ts';
import type { Disk, DiskFile } from './ports.ts';

const SECTOR_BYTES = 512;
/** A read that fails is repeated in smaller units. There are few sizes, because each failure can take seconds. */
const READ_BYTES = [1 << 20, 4096, SECTOR_BYTES];

export interface SalvagedFile {
  /** The contents, with zeros in place of unreadable sectors. They are empty if the file cannot even be opened. */
  readonly bytes: Uint8Array;
  /** The offsets of the unreadable 512-byte sectors, in ascending order. */
  readonly badSectors: readonly number[];
}

/**
 * Like `Disk.readFile`, but continues after an I/O error. `bufferOf` supplies the memory for a large file, which is then
 * read in pieces.
 */
export async function salvageFile(
  disk: Disk,
  path: string,
  bufferOf?: (sizeBytes: number) => Uint8Array,
): Promise<SalvagedFile> {
  const whole = bufferOf === undefined ? await disk.readFile(path).catch(unlessUnreadable) : undefined;
  if (whole !== undefined) return { bytes: whole, badSectors: [] };
  const open = (): Promise<DiskFile | undefined> => disk.open(path, 'read').catch(unlessUnreadable);
  // One failure may be transient, so a file is tried twice either way.
  const file = (await open()) ?? (bufferOf && (await open()));
  if (file === undefined) return { bytes: new Uint8Array(0), badSectors: [0] };
  try {
    const sizeBytes = await file.sizeBytes();
    const bytes = bufferOf?.(sizeBytes) ?? new Uint8Array(sizeBytes);
    return { bytes, badSectors: await readSectors(file, bytes, 0, READ_BYTES) };
  } finally {
    await file.close();
  }
}

/** Fills `target` from `position`, and returns the offsets of the sectors that are unreadable. */
async function readSectors(
  file: DiskFile,
  target: Uint8Array,
  position: number,
  [unitBytes, ...smaller]: readonly number[],
): Promise<number[]> {
  if (unitBytes === undefined) {
    target.fill(0);
    return [position];
  }
  const bad: number[] = [];
  for (let at = 0; at < target.length; at += unitBytes) {
    const unit = target.subarray(at, at + unitBytes);
    const read = await file.read(unit, position + at).catch(unlessUnreadable);
    if (read === undefined) bad.push(...(await readSectors(file, unit, position + at, smaller)));
    else unit.fill(0, read);
  }
  return bad;
}

/** A rejection handler that returns undefined for an I/O error, and rethrows any other error. */
export function unlessUnreadable(error: unknown): undefined {
  if (!isUnreadable(error)) throw error;
}
