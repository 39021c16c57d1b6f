/** Parses the first argument of `open`. */
import { fileURLToPath } from 'node:url';
import { InvalidArgumentError } from '@tessera/client';
import { defaultProfilePath } from '@tessera/client/profile';
import { checkDirectoryName, invalidLocation, NO_PARAMETERS } from '@tessera/client-core/directory-name';

export type Location =
  | { readonly kind: 'memory' }
  | { readonly kind: 'directory'; readonly path: string }
  /** Without `endpoints`, a connection profile names the cluster. */
  | {
      readonly kind: 'cluster';
      readonly endpoints?: string[];
      readonly keyspace?: string;
      readonly app?: string;
    };

export const USE_APP =
  'use app, which also separates tables and migrations. If the application has either, call db.adoptTables() once ' +
  'with the names of its tables';
const EXPECTED = "expected a directory, ':memory:', or a URL such as tessera://127.0.0.1:2379";

export function profileLocation(profile = defaultProfilePath()): Location {
  if (profile !== undefined) return { kind: 'cluster' };
  throw new InvalidArgumentError(
    `open: ${EXPECTED}, or a connection profile in the option profile or the environment variable TESSERA_PROFILE`,
  );
}

export function parseLocation(location: string | URL, caller = 'open'): Location {
  const text: unknown = location instanceof URL ? location.href : location;
  const invalid = (reason: string): Error => invalidLocation(caller, text, reason);
  if (typeof text !== 'string' || text === '') throw invalid(EXPECTED);
  if (text === ':memory:') return { kind: 'memory' };
  if (text.startsWith('file://')) {
    if (text.includes('?')) throw invalid(NO_PARAMETERS);
    return { kind: 'directory', path: fileURLToPath(text) };
  }
  const [, scheme, hosts = '', path = '', query] =
    /^([a-z][a-z\d+.-]+):\/\/([^/?]*)([^?]*)(?:\?(.*))?$/i.exec(text) ?? [];
  if (scheme === undefined) {
    checkDirectoryName(caller, text);
    return { kind: 'directory', path: text };
  }
  if (!['tessera', 'tikv', 'http', 'https'].includes(scheme)) throw invalid(EXPECTED);
  if (/[\s"'`]/.test(text)) throw invalid('a URL cannot contain spaces, line breaks or quotes');
  if (text.includes('@')) throw invalid('a URL cannot contain credentials; use the option token');
  if (path !== '' && path !== '/') throw invalid('a URL cannot have a path; use ?app=NAME or ?keyspace=NAME');
  const names: { keyspace?: string; app?: string } = {};
  for (const [name, value] of new URLSearchParams(query)) {
    if (name === 'namespace') throw invalid(USE_APP);
    if (name !== 'app' && name !== 'keyspace') throw invalid(`the parameters are app and keyspace, not ${name}`);
    if (value === '') throw invalid(`the parameter ${name} is empty`);
    names[name] = value;
  }
  const endpoints = hosts.split(',').map((host) => {
    if (host === '') throw invalid('the address of a placement driver is missing');
    return `${scheme === 'https' ? 'https://' : ''}${/:\d+$/.test(host) ? host : `${host}:2379`}`;
  });
  return { kind: 'cluster', endpoints, ...names };
}
