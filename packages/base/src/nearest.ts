/** Suggestions for mistyped keys. */

/** Returns the key that is most similar to `path`, or undefined if none is close enough. */
export function nearestKey(path: string, keys: Iterable<string>): string | undefined {
  const leaf = path.slice(path.lastIndexOf('.') + 1);
  let best: string | undefined;
  let bestDistance = Math.min(8, Math.max(2, Math.floor(path.length / 3))) + 1;
  for (const key of keys) {
    // The difference in length is a lower bound of the distance. Using it keeps a very long `path` cheap.
    const lengthGap = Math.abs(path.length - key.length);
    const edits = lengthGap >= bestDistance ? lengthGap : editDistance(path, key);
    // The right name in the wrong section is as close as one typing mistake.
    const distance = key.endsWith(`.${leaf}`) ? Math.min(1.5, edits) : edits;
    if (distance >= bestDistance) continue;
    best = key;
    bestDistance = distance;
  }
  return best;
}

/** Returns the Levenshtein distance between `a` and `b`. */
function editDistance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, i) => i);
  for (let i = 1; i <= a.length; i++) {
    const next = [i];
    for (let j = 1; j <= b.length; j++) {
      const replaced = (row[j - 1] as number) + (a[i - 1] === b[j - 1] ? 0 : 1);
      next.push(Math.min(replaced, (row[j] as number) + 1, (next[j - 1] as number) + 1));
    }
    row = next;
  }
  return row[b.length] as number;
}
