/** Encodes a response with a long list in steps. In protobuf, concatenating messages concatenates their repeated fields. */
import type { Tasks } from '@tessera/env';
import type { MessageType, Method, Writer } from '@tessera/proto';

/** Clients request up to 128 regions at a time, which are encoded at once. */
const PART_ITEMS = 128;

type InParts<Init> = Init & { readonly encodedParts?: readonly Uint8Array[] };

/** Returns the method with a response type that can write the result of {@link listInParts}. */
export function withParts<Q, QI, R, RI>(method: Method<Q, QI, R, RI>): Method<Q, QI, R, InParts<RI>> {
  const write = (message: InParts<RI>, writer: Writer): void => {
    method.response.write(message, writer);
    for (const part of message.encodedParts ?? []) writer.raw(part);
  };
  return { ...method, response: Object.create(method.response, { write: { value: write } }) };
}

/** `describe` returns the response for some of the items. */
export function listInParts<T, Init extends object, R>(
  tasks: Tasks,
  type: MessageType<R, Init>,
  items: readonly T[],
  describe: (items: readonly T[]) => NoInfer<Init>,
): InParts<Init> | Promise<InParts<Init>> {
  if (items.length <= PART_ITEMS) return describe(items);
  const starts = Array.from({ length: Math.ceil(items.length / PART_ITEMS) }, (_, i) => i * PART_ITEMS);
  return tasks.long
    .map(starts, (start) => type.encode(describe(items.slice(start, start + PART_ITEMS))))
    .then((encodedParts) => ({ ...describe([]), encodedParts }));
}
