/** Reads a range of a snapshot in a helper thread, a few rows at a time, and returns each as `key=value`. */
import { concatBytes, fromLatin1, latin1 } from '@tessera/base';
import { CF, openSnapshot, runRead, type SnapshotInput } from '@tessera/engine';
import type { Job } from '@tessera/env';

export interface RangeRead {
  readonly lower: string;
  readonly upper: string;
  readonly pageRows: number;
}

export const job: Job<SnapshotInput<RangeRead>, readonly string[]> = {
  module: import.meta.url,
  async run({ snapshot: shipped, input: { lower, upper, pageRows } }, context) {
    const opened = openSnapshot(shipped, context);
    const { snapshot } = opened;
    const found: string[] = [];
    try {
      for (let from: Uint8Array | undefined = fromLatin1(lower); from !== undefined;) {
        const start: Uint8Array = from;
        const page = await runRead(opened, snapshot, () => {
          const rows: string[] = [];
          using iterator = snapshot.iterator(CF.default, { lower: start, upper: fromLatin1(upper) });
          for (iterator.seekToFirst(); iterator.valid && rows.length < pageRows; iterator.next()) {
            rows.push(`${latin1(iterator.key())}=${latin1(iterator.value())}`);
          }
          return { rows, next: iterator.valid ? iterator.key().slice() : undefined };
        });
        found.push(...page.rows);
        from = page.next === undefined ? undefined : concatBytes(page.next);
        snapshot.unpin();
        await context.pause();
      }
      return found;
    } finally {
      await opened.close();
    }
  },
};
