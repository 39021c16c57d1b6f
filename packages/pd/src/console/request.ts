/** The paths and request parameter parsers that the console's routes share. */
import { fromHex } from '@tessera/base';
import { KEYSPACE_ID_MAX } from '@tessera/codec';
import { HttpError, type RouteRequest } from '../port/router.ts';

export const CONSOLE = '/dashboard';
export const API = `${CONSOLE}/api`;

/** Parses a non-negative integer parameter and caps it at `max`. Returns `initial` if the parameter is absent. */
export function numberParam({ query }: RouteRequest, name: string, initial: number, max: number): number {
  const text = query.get(name);
  if (text === null || text === '') return initial;
  if (!/^\d{1,15}$/.test(text)) throw new HttpError(400, `${name} must be a whole number, got ${JSON.stringify(text)}`);
  return Math.min(Number(text), max);
}

/** Parses a hex parameter. Returns undefined if it is absent or empty. */
export function hexParam({ query }: RouteRequest, name: string): Uint8Array | undefined {
  const text = query.get(name) ?? '';
  return text === '' ? undefined : bytesOf(name, text);
}

export function bytesOf(name: string, hex: string): Uint8Array {
  const bytes = fromHex(hex);
  if (bytes === undefined) throw new HttpError(400, `${name} must be in hex, got ${JSON.stringify(hex)}`);
  return bytes;
}

/** Parses the keyspace ID. It is absent under API V1, which has no keyspaces. */
export function keyspaceParam(request: RouteRequest): number | undefined {
  return request.query.has('keyspace') ? numberParam(request, 'keyspace', 0, KEYSPACE_ID_MAX) : undefined;
}
