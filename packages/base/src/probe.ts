/** Probes name rare situations that line coverage cannot show, so that the simulator can prove that it reaches them. */

let listener: ((name: string) => void) | undefined;

/** `name` must be a string literal, because the simulator finds all probes in the sources. */
export function probe(name: string, isReached = true): void {
  if (listener !== undefined && isReached) listener(name);
}

/** Replaces the listener. There is none in production. */
export function listenToProbes(onReached: ((name: string) => void) | undefined): void {
  listener = onReached;
}
