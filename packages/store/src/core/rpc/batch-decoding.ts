/**
 * Decodes a BatchCommands message. One malformed command must not fail the unrelated commands that share its stream, so
 * a message that does not decode as a whole is decoded again, command by command.
 */
import { isLargeRequest } from '@tessera/base';
import { DecodeError, Reader, Writer } from '@tessera/proto';
import { BatchCommandsRequest, BatchCommandsRequest_Request } from '@tessera/proto/tikvpb';

const REQUEST_TAG = (1 << 3) | 2;
/** An exception costs microseconds. A message with more malformed commands than this fails its stream. */
const MALFORMED_MAX = 256;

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
    for (const steps = decodeInSteps(bytes); ;) {
      const { done, value } = steps.next();
      if (done) return value;
    }
  }
}

/** Like {@link decodeBatch}, but yields whenever it has decoded as much as a large request. */
export function* decodeInSteps(bytes: Uint8Array): Generator<void, DecodedBatch> {
  const requests: BatchCommandsRequest_Request[] = [];
  const errors = new Map<number, DecodeError>();
  const otherFields = new Writer(64);
  const reader = new Reader(bytes);
  let stepStart = 0;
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
      requests.push(BatchCommandsRequest_Request.decode(encoded));
    } catch (error) {
      if (!(error instanceof DecodeError) || errors.size >= MALFORMED_MAX) throw error;
      errors.set(requests.length, error);
      requests.push(emptyOfSameKind(encoded));
    }
    if (!isLargeRequest(reader.position - stepStart)) continue;
    stepStart = reader.position;
    yield;
  }
  return { requests, requestIds: BatchCommandsRequest.decode(otherFields.view()).requestIds, errors };
}

/** The first tag of a command selects its kind. */
function emptyOfSameKind(encoded: Uint8Array): BatchCommandsRequest_Request {
  const empty = new Writer(16);
  empty.tag(new Reader(encoded).tag());
  empty.unsigned(0);
  return BatchCommandsRequest_Request.decode(empty.view());
}
