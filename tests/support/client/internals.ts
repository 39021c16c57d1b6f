/** A client's internals, for the tests of `client-core` and `tables`, which cannot import a higher layer. */
export { coreOf, PARTS } from '@tessera/client/testing/internals';
