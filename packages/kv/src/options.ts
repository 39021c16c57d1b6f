/** The client's checks of arguments and options, with the rules that only this API needs. */
import { rule } from '@tessera/client-core/option-check';

export * from '@tessera/client-core/option-check';
export { SCHEMA } from '@tessera/client-core/schema';

export const PREFIX = rule(Array.isArray, "an array of whole key parts, such as ['users']");
