/** Loads node:tls on first use, because an embedded database never needs it. */
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';

export function nodeTls(): typeof import('node:tls') {
  return process.getBuiltinModule('node:tls');
}

export function isTlsSocket(socket: Socket): socket is TLSSocket {
  return (socket as Partial<TLSSocket>).encrypted === true;
}
