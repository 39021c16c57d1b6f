/** Generates UUIDs of version 7 (RFC 9562), which sort by their time of creation. */
import { toHex } from '@tessera/base';
import type { Clock, Random } from '@tessera/env';

const SEQUENCE_MAX = 0xfff;

/** The IDs of one generator increase strictly, even within a millisecond and if the clock steps back. */
export function uuidGenerator(clock: Clock, random: Random): () => string {
  let lastMs = 0;
  let sequence = 0;
  return () => {
    const nowMs = Math.floor(clock.wallMs());
    if (nowMs > lastMs || ++sequence > SEQUENCE_MAX) {
      lastMs = Math.max(nowMs, lastMs + 1);
      sequence = 0;
    }
    const bytes = random.fill(new Uint8Array(8));
    bytes[0] = ((bytes[0] as number) & 0x3f) | 0x80;
    const hex = `${lastMs.toString(16).padStart(12, '0')}${(0x7000 + sequence).toString(16)}${toHex(bytes).toLowerCase()}`;
    return hex.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
  };
}
