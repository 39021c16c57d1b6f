/**
 * The response size limit. TiKV has none, but a single request, for example one that repeats a key many times, must not
 * exhaust the store's memory. An oversized response is an error, because clients would take a truncated list to mean
 * that there are no more keys.
 */
import type { ReadMemory } from './reply.ts';

/** Larger than the message size limit of any client. */
export const RESPONSE_BYTES_MAX: number = 256 * 1024 * 1024;
/** An element keeps its block alive, and is encoded into a buffer that is copied when it grows. */
const COPIES = 3;
/** The heap memory of an element's objects. */
const ELEMENT_BYTES = 256;

export function responseTooLarge(bytesMax: number = RESPONSE_BYTES_MAX, isByMemory = false): string {
  const cause = isByMemory ? ", which is all that the store's memory-usage-limit allows" : '';
  return `the response exceeds ${bytesMax} bytes${cause}: ask for fewer keys at a time`;
}

/** Limits a response that is collected as a list of objects, and reserves its memory as it grows. */
export class ResponseSize {
  /** The first error that {@link add} has returned. */
  error: string | undefined = undefined;
  readonly #memory: ReadMemory | undefined;
  readonly #bytesMax: number;
  #bytes = 0;
  #heldBytes = 0;

  constructor(memory?: ReadMemory, bytesMax: number = RESPONSE_BYTES_MAX) {
    this.#memory = memory;
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Records an element. If it does not fit, returns the error with which the command must end. */
  add(bytes: number): string | undefined {
    const neededBytes = this.#heldBytes + bytes;
    const fittingBytes = this.#bytes;
    this.#bytes += bytes;
    this.#heldBytes += COPIES * bytes + ELEMENT_BYTES;
    const memory = this.#memory;
    if (this.#bytes > this.#bytesMax) this.error ??= responseTooLarge(this.#bytesMax);
    else if (
      neededBytes > (memory?.responseBytesMax ?? neededBytes) ||
      memory?.reserveResponse?.(neededBytes) === false
    )
      this.error ??= responseTooLarge(fittingBytes, true);
    return this.error;
  }
}
