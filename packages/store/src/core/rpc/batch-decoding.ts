/**
 * Decodes a BatchCommands message. One malformed command must not fail the unrelated commands that share its stream, so
 * a message that does not decode as a whole is decoded again, command by command.
 */
import type { Memory } from '@tessera/env';
import { DecodeError, Reader, Writer } from '@tessera/proto';
import { BatchCommandsRequest, BatchCommandsRequest_Request } from '@tessera/proto/tikvpb';

const REQUEST_TAG = (1 << 3) | 2;
/** An exception costs microseconds. A message with more malformed commands than this fails its stream. */
const MALFORMED_MAX = 256;
/**
 * The heap memory of a decoded key and its value, which V8 copies twice while their command waits. Reporting it makes minor
 * collections more frequent, and each of them shorter.
 */
const DECODED_KEY_BYTES = 2 * 320;

export interface DecodedBatch {
  /** A malformed command is an empty request of its kind. */
  readonly requests: readonly BatchCommandsRequest_Request[];
  readonly requestIds: readonly number[];
  /** The decoding errors of malformed commands, by index. */
  readonly errors?: ReadonlyMap<number, DecodeError>;
}

/** Throws DecodeError if the commands cannot be separated or matched with their ids. */
export function decodeBatch(bytes: Uint8Array): DecodedBatch {
  try {
    return BatchCommandsRequest.decode(bytes);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    for (const steps = decodeInSteps(bytes); ; ) {
      const { done, value } = steps.next();
      if (done) return value;
    }
  }
}

/** Like {@link decodeBatch}, but yields after each command. */
export function* decodeInSteps(bytes: Uint8Array, heap?: Memory): Generator<void, DecodedBatch> {
  const requests: BatchCommandsRequest_Request[] = [];
  const errors = new Map<number, DecodeError>();
  const otherFields = new Writer(64);
  const reader = new Reader(bytes);
  while (reader.position < reader.limit) {
    const start = reader.position;
    const tag = reader.tag();
    if (tag !== REQUEST_TAG) {
      reader.skip(tag);
      otherFields.raw(bytes.subarray(start, reader.position));
      continue;
    }
    const encoded = reader.bytes();
    try {
      const request = BatchCommandsRequest_Request.decode(encoded);
      requests.push(request);
      heap?.received?.(keysOf(request) * DECODED_KEY_BYTES);
    } catch (error) {
      if (!(error instanceof DecodeError) || errors.size >= MALFORMED_MAX) throw error;
      errors.set(requests.length, error);
      requests.push(emptyOfSameKind(encoded));
    }
    yield;
  }
  return { requests, requestIds: BatchCommandsRequest.decode(otherFields.view()).requestIds, errors };
}

function keysOf({ cmd }: BatchCommandsRequest_Request): number {
  const { mutations, pairs, keys } = (cmd?.value ?? {}) as Readonly<Record<string, readonly unknown[] | undefined>>;
  return (mutations ?? pairs ?? keys)?.length ?? 0;
}

/** The first tag of a command selects its kind. */
function emptyOfSameKind(encoded: Uint8Array): BatchCommandsRequest_Request {
  const empty = new Writer(16);
  empty.tag(new Reader(encoded).tag());
  empty.unsigned(0);
  return BatchCommandsRequest_Request.decode(empty.view());
}
