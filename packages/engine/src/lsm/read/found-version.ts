/** During reverse iteration, holds the newest visible version of the current key after its run has moved past it. */
import { EMPTY_BYTES } from '@tessera/base';

// HOT
export class FoundVersion {
  kind = 0;
  sequence = 0;
  valueBytes: Uint8Array = EMPTY_BYTES;
  valueStart = 0;
  valueEnd = 0;

  take({ kind, sequence, valueBytes, valueStart, valueEnd }: Omit<FoundVersion, 'take'>): void {
    this.kind = kind;
    this.sequence = sequence;
    this.valueBytes = valueBytes;
    this.valueStart = valueStart;
    this.valueEnd = valueEnd;
  }
}
