/** During reverse iteration, holds the newest visible version of the current key after its run has moved past it. */
import type { InternalIterator } from './internal-iterator.ts';

// HOT
export class FoundVersion {
  kind = 0;
  sequence = 0;
  valueBytes: Uint8Array = new Uint8Array(0);
  valueStart = 0;
  valueEnd = 0;

  take({ kind, sequence, valueBytes, valueStart, valueEnd }: InternalIterator): void {
    this.kind = kind;
    this.sequence = sequence;
    this.valueBytes = valueBytes;
    this.valueStart = valueStart;
    this.valueEnd = valueEnd;
  }
}
