/** Connects as the user `shop`, who may only use its keyspace, with the credentials that are in `app/` at each time. */
import { readFileSync } from 'node:fs';
import { type Client, connect } from '@tessera/client';

export function connectAsShop(pdEndpoints: readonly string[], tokenFile = 'app/token'): Promise<Client> {
  const read = (path: string): string => readFileSync(path, 'utf8').trim();
  return connect({
    pdEndpoints,
    apiVersion: 2,
    keyspace: 'shop',
    tls: { material: () => ({ ca: read('app/ca.pem'), cert: read('app/cert.pem'), key: read('app/key.pem') }) },
    token: () => read(tokenFile),
  });
}
