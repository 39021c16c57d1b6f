/**
 * Keeps tokens off the network without TLS. The check uses the addresses that a name resolves to, and applies to every
 * connection, so it also covers the servers that PD advertises.
 */
import { nodeVariables } from './variables.ts';

/** A connection to an unspecified address also stays on this machine. */
const LOOPBACK = /^((::ffff:)?127\.[\d.]+|::1|0\.0\.0\.0|::)$/i;

/** Returns the addresses to which a token may be sent without TLS. Throws `EPLAINTEXT` if there is none. */
export function plaintextTokenAddresses(addresses: readonly string[]): readonly string[] {
  if (nodeVariables['TESSERA_ALLOW_PLAINTEXT_TOKENS'] === 'true') return addresses;
  const local = addresses.filter((address) => LOOPBACK.test(address));
  if (local.length > 0) return local;
  throw Object.assign(new Error(`${addresses[0]} is not a loopback address`), { code: 'EPLAINTEXT' });
}
