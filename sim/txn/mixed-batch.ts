/**
 * Sends a read in a BatchCommands message among the other commands that client-go puts on that stream, and sometimes next
 * to a malformed one. Each command must get exactly one response of its own kind.
 */
import { concatBytes, type Prng } from '@tessera/base';
import type { GetRequestInit, GetResponse } from '@tessera/proto/kvrpcpb';
import {
  BatchCommandsRequest,
  type BatchCommandsRequest_RequestInit,
  type BatchCommandsResponse,
} from '@tessera/proto/tikvpb';

type Command = NonNullable<BatchCommandsRequest_RequestInit['cmd']>;

const NEIGHBORS: readonly Command[] = [
  { kind: 'empty', value: { testId: 1n } },
  { kind: 'empty', value: { testId: 2n, delayTime: 20 } },
  { kind: 'getHealthFeedback', value: {} },
  { kind: 'broadcastTxnStatus', value: {} },
];
/** A request (field 1) with a get (field 1) whose key (field 2) is longer than the message. */
const TRUNCATED_GET = Uint8Array.of(0x0a, 4, 0x0a, 2, 0x12, 9);

/** The responses of a batch violate the protocol. */
export class BatchViolation extends Error {
  override name = 'BatchViolation';
}

export class MixedBatch {
  readonly encoded: Uint8Array;
  /** The kind of each command, by its id. The read has the id 0, and a malformed command has the last one. */
  readonly #kinds: readonly string[];
  readonly #hasMalformed: boolean;

  constructor(prng: Prng, value: GetRequestInit) {
    const commands: Command[] = [{ kind: 'get', value }, ...NEIGHBORS.filter(() => prng.chance(0.5))];
    this.#hasMalformed = prng.chance(0.3);
    this.#kinds = [...commands.map(({ kind }) => kind), ...(this.#hasMalformed ? ['get'] : [])];
    const requests = commands.map((cmd) => ({ cmd }));
    const valid = BatchCommandsRequest.encode({ requests, requestIds: [...this.#kinds.keys()] });
    this.encoded = this.#hasMalformed ? concatBytes(valid, TRUNCATED_GET) : valid;
  }

  /** Returns the response to the read, from the frames of a stream that has ended without an error. */
  read(frames: readonly BatchCommandsResponse[]): GetResponse {
    const all = frames.flatMap(({ responses, requestIds }) =>
      responses.map(({ cmd }, i) => ({ cmd, id: requestIds[i] })),
    );
    const ordered = this.#kinds.map((_, id) => all.find((one) => one.id === id)?.cmd);
    const [read] = ordered;
    const last = ordered.at(-1);
    const isComplete = all.length === ordered.length && ordered.every((cmd, id) => cmd?.kind === this.#kinds[id]);
    if (!isComplete || read?.kind !== 'get')
      throw new BatchViolation(`a batch of ${this.#kinds} has the responses ${all.map(({ cmd }) => cmd?.kind)}`);
    if (this.#hasMalformed && last?.kind === 'get' && last.value.error === undefined)
      throw new BatchViolation('a malformed command has a response without an error');
    return read.value;
  }
}
