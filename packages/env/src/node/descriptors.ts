/** The limit on open file descriptors for this process. */
import { readFileSync } from 'node:fs';

/**
 * Returns the current limit, or undefined if it is unavailable. Node raises the soft limit to the hard limit at
 * startup.
 */
export function descriptorsMax(limits: () => string = readLimits): number | undefined {
  let text: string;
  try {
    text = limits();
  } catch {
    return undefined;
  }
  const match = /^Max open files\s+(\d+)/m.exec(text);
  return match === null ? undefined : Number(match[1]);
}

function readLimits(): string {
  return readFileSync('/proc/self/limits', 'utf8');
}
