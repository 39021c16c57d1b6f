/** The records of users and tokens. PD loads them on demand, without the rules for every RPC, which take 50 ms to load. */
export { hashSecret, newToken, parseToken, tokenText } from './token.ts';
export { decodeUsers, encodeUsers, grantsJson, grantsOf, type User, UserError, withUser } from './user.ts';
