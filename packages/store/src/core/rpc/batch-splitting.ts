/**
 * Separates the small commands from a BatchCommands message that waits for memory, so that they need not wait with it.
 * client-go sends point reads and large writes on the same stream, and even in the same message. The commands are not
 * decoded, because that takes the memory for which the message waits.
 */
import { isLargeRequest } from '@tessera/base';
import type { SplitMessage } from '@tessera/grpc';
import { DecodeError, Reader, Writer } from '@tessera/proto';
import { BatchCommandsRequest } from '@tessera/proto/tikvpb';
import { RAW_BATCH_COMMANDS } from './raw-commands.ts';
import { TXN_BATCH_COMMANDS } from './txn-commands.ts';

const REQUEST_TAG = (1 << 3) | 2;
/** Clients send at most a few hundred commands in a message. One with far more fields or ids is not split. */
const FIELDS_MAX = 2048; // DRAWN: 4, 16
const IDS_BYTES_MAX = 10 * FIELDS_MAX;
/** It holds a full message of point reads. */
const OVERTAKING_BYTES_MAX = 32 * 1024; // DRAWN: 256
/** The tag, the length and the id of a command. */
const FRAMING_BYTES = 16;

/**
 * The commands that keep their order. Raw writes have no timestamps that would order them, and a pessimistic rollback
 * that ran before its lock request would leave the locks behind. A request has the same tag as its response.
 */
const ORDERED_TAGS = new Set(
  [
    ...Object.values(RAW_BATCH_COMMANDS).filter((command) => command?.reads === false),
    TXN_BATCH_COMMANDS['pessimisticRollback'],
  ].map((command) => command?.tag),
);

class Commands {
  readonly #encoded: Uint8Array[] = [];
  readonly requestIds: number[] = [];
  sizeBytes = 0;

  add(encoded: Uint8Array, id: number): void {
    this.#encoded.push(encoded);
    this.requestIds.push(id);
    this.sizeBytes += encoded.length + FRAMING_BYTES;
  }

  encode(): Uint8Array {
    const writer = new Writer(this.sizeBytes + 2 * FRAMING_BYTES);
    for (const encoded of this.#encoded) {
      writer.tag(REQUEST_TAG);
      writer.unsigned(encoded.length);
      writer.raw(encoded);
    }
    writer.raw(BatchCommandsRequest.encode({ requestIds: this.requestIds }));
    return writer.view();
  }
}

/** Returns undefined for a malformed message too, which is reported when it is decoded. */
export function splitBatch(message: Uint8Array): SplitMessage | undefined {
  try {
    return split(message);
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}

function split(message: Uint8Array): SplitMessage | undefined {
  const commands: Uint8Array[] = [];
  const otherFields = new Writer(64);
  const reader = new Reader(message);
  for (let fields = 0; reader.position < reader.limit; fields++) {
    if (fields === FIELDS_MAX) return undefined;
    const start = reader.position;
    const tag = reader.tag();
    if (tag === REQUEST_TAG) {
      commands.push(reader.bytes());
      continue;
    }
    reader.skip(tag);
    if (otherFields.position + reader.position - start > IDS_BYTES_MAX) return undefined;
    otherFields.raw(message.subarray(start, reader.position));
  }
  const { requestIds } = BatchCommandsRequest.decode(otherFields.view());
  if (requestIds.length !== commands.length) return undefined;
  const [small, rest] = [new Commands(), new Commands()];
  for (const [i, encoded] of commands.entries()) {
    const isSmall =
      encoded.length > 0 && !isLargeRequest(encoded.length) && small.sizeBytes + encoded.length <= OVERTAKING_BYTES_MAX;
    (isSmall && !ORDERED_TAGS.has(new Reader(encoded).tag()) ? small : rest).add(encoded, requestIds[i] as number);
  }
  if (small.sizeBytes === 0) return undefined;
  if (rest.sizeBytes === 0) return { overtaking: message, rest: () => undefined };
  return { overtaking: small.encode(), rest: () => rest.encode() };
}
