/** Suggestions for mistyped keys and names. */
import leven from 'leven';

/** A longer list would hide the error that it belongs to. */
const LISTED_MAX = 30;
/** The search takes about the square of the length for each name. This limit keeps it from stalling a server. */
const SEARCH_STEPS_MAX = 1_000_000;

/**
 * Returns the advice for an error about an unknown name: the nearest valid name, or else a list of them. `kinds` is a plural
 * noun, such as "columns". Pass only names that the recipient of the error may list.
 */
export function nameHint(name: string, valid: Iterable<string>, kinds: string): string {
  const names = [...new Set(valid)];
  // A JavaScript caller may have passed any value as the name.
  const text = String(name);
  const nearest = names.length * text.length ** 2 > SEARCH_STEPS_MAX ? undefined : nearestKey(text, names);
  if (nearest !== undefined && nearest !== name) return `did you mean "${nearest}"?`;
  if (names.length === 0) return `there are no ${kinds}`;
  const more = names.length > LISTED_MAX ? ` and ${names.length - LISTED_MAX} more` : '';
  return `the ${kinds} are ${names.slice(0, LISTED_MAX).join(', ')}${more}`;
}

/** Returns the key that is most similar to `path`, or undefined if none is close enough. */
export function nearestKey(path: string, keys: Iterable<string>): string | undefined {
  const leaf = path.slice(path.lastIndexOf('.') + 1);
  let best: string | undefined;
  let bestDistance = Math.min(8, Math.max(2, Math.floor(path.length / 3))) + 1;
  for (const key of keys) {
    // The limit keeps a very long `path` cheap.
    const edits = leven(path, key, { maxDistance: Math.ceil(bestDistance) });
    // The right name in the wrong section is as close as one typing mistake.
    const distance = key.endsWith(`.${leaf}`) ? Math.min(1.5, edits) : edits;
    if (distance >= bestDistance) continue;
    best = key;
    bestDistance = distance;
  }
  return best;
}
