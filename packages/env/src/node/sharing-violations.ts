/**
 * Windows refuses to rename or delete a file while another program has it open. Virus scanners and the search indexer
 * briefly open every new file, so these operations are retried there. A failed attempt has changed nothing.
 */
import { errnoOf } from '../faults.ts';

/** About 2.5 s in total. */
const WINDOWS_DELAYS_MS = [10, 20, 40, 80, 160, 320, 640, 1280];
const DELAYS_MS = process.platform === 'win32' ? WINDOWS_DELAYS_MS : [];
const IN_USE = new Set(['EPERM', 'EACCES', 'EBUSY']);
/** Captured on load, because an application's tests may install fake timers. */
const realSetTimeout = setTimeout;

/** Runs `operation`, and repeats it after each of the delays for as long as the file is in use. */
export async function retryWhileInUse(
  operation: () => void | Promise<void>,
  delaysMs: readonly number[] = DELAYS_MS,
): Promise<void> {
  for (const delayMs of delaysMs) {
    try {
      return await operation();
    } catch (error) {
      if (!IN_USE.has(errnoOf(error, ''))) throw error;
    }
    await new Promise((resolve) => realSetTimeout(resolve, delayMs));
  }
  await operation();
}
