/** Set operations on half-open key ranges of the engine. Their bounds are latin1 strings, and are never unbounded. */
import type { KeySpan } from '@tessera/base';

/** Returns the parts of `spans` that are inside `bounds`. */
export function spansWithin<T extends KeySpan<string>>(spans: readonly T[], { start, end }: KeySpan<string>): T[] {
  return spans
    .filter((span) => span.start < end && start < span.end && start < end && span.start < span.end)
    .map((span) => ({ ...span, start: span.start < start ? start : span.start, end: span.end > end ? end : span.end }));
}

/** Returns the parts of `spans` that are outside all of `holes`, in their original order. */
export function spansWithout<T extends KeySpan<string>>(
  spans: readonly T[],
  holes: readonly KeySpan<string>[],
): readonly T[] {
  const sorted = unionOfSpans(holes);
  return spans.flatMap((span) => {
    const parts: T[] = [];
    let { start } = span;
    for (const hole of sorted) {
      if (hole.start >= span.end) break;
      if (hole.start > start) parts.push({ ...span, start, end: hole.start });
      if (hole.end > start) start = hole.end;
    }
    if (start < span.end) parts.push(start === span.start ? span : { ...span, start });
    return parts;
  });
}

/** Returns the union of `spans` as sorted ranges that neither overlap nor touch. */
export function unionOfSpans(spans: readonly KeySpan<string>[]): KeySpan<string>[] {
  const union: KeySpan<string>[] = [];
  for (const { start, end } of spans.toSorted(byStart)) {
    const last = union.at(-1);
    if (last === undefined || start > last.end) union.push({ start, end });
    else if (end > last.end) union[union.length - 1] = { start: last.start, end };
  }
  return union;
}

export function byStart(a: KeySpan<string>, b: KeySpan<string>): number {
  return a.start < b.start ? -1 : Number(a.start > b.start);
}
