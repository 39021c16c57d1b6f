/**
 * Responses to the commands of BatchCommands that this store does not implement. A unary call gets UNIMPLEMENTED. A
 * command in a batch gets an error of its own kind instead, because failing the stream would fail all other commands on
 * it.
 */
import type * as tikvpb from '@tessera/proto/tikvpb';

type Response = NonNullable<tikvpb.BatchCommandsResponse_ResponseInit['cmd']>;
type Kind = Response['kind'];

const TEXT = 'not supported by this store';
const ERROR = { error: { abort: TEXT } };
const ERROR_TEXT = { error: TEXT };

const ANSWERS: { readonly [K in Kind]?: Extract<Response, { kind: K }>['value'] } = {
  import: ERROR_TEXT,
  gc: ERROR,
  // A hint for caches that this store does not need.
  broadcastTxnStatus: {},
};

/** Returns the response to an unimplemented command, or undefined for a command that is handled elsewhere. */
export function notServed(kind: Kind): Response | undefined {
  const value = ANSWERS[kind];
  return value === undefined ? undefined : ({ kind, value } as Response);
}
