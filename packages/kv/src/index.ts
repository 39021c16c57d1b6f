/** The key-value API for applications. */
export { decodeKey, encodeKey, type Key, type KeyPart } from './key-codec.ts';
