/**
 * HTTP routes for balance grants, which let stores balance among themselves while PD is down. Stores keep the grants
 * that they last received.
 */

import { fromUtf8, nameHint, utf8 } from '@tessera/base';
import { PD_KEYS, parseBalanceGrant } from '@tessera/codec';
import type { PdContext } from '../context.ts';
import { HttpError, type Router } from '../port/router.ts';
import { V1 } from './member-api.ts';

const PATH = `${V1}/balance-grants`;
const NAME = /^[\w.-]{1,64}$/;
/** Every store evaluates all grants once per second. */
const GRANTS_MAX = 1000;

export function registerBalanceApi(router: Router, { storage }: PdContext): void {
  const all = (): readonly { readonly name: string; readonly json: unknown }[] =>
    storage.list(PD_KEYS.balanceGrants).map(({ key, value }) => ({
      name: key.slice(PD_KEYS.balanceGrants.length),
      json: JSON.parse(fromUtf8(value)) as unknown,
    }));
  router.on('GET', PATH, () => Object.fromEntries(all().map(({ name, json }) => [name, json])));
  router.on('POST', `${PATH}/{name}`, async ({ params, json }) => {
    const { name = '' } = params;
    if (!NAME.test(name))
      throw new HttpError(
        400,
        `invalid grant name ${JSON.stringify(name)}: use up to 64 letters, digits, "-", "_" and "."`,
      );
    const value = JSON.stringify(json());
    try {
      parseBalanceGrant(utf8(value));
    } catch (error) {
      throw new HttpError(400, (error as Error).message);
    }
    await storage.change(async () => {
      const grants = all();
      if (grants.length >= GRANTS_MAX && !grants.some((one) => one.name === name))
        throw new HttpError(400, `the maximum of ${GRANTS_MAX} grants is reached: revoke one first`);
      await storage.write([{ key: PD_KEYS.balanceGrants + name, value }]);
    });
    return 'granted';
  });
  router.on('DELETE', `${PATH}/{name}`, ({ params }) =>
    storage.change(async () => {
      const key = PD_KEYS.balanceGrants + (params['name'] ?? '');
      if (storage.get(key) === undefined) {
        const hint = nameHint(
          params['name'] ?? '',
          all().map(({ name }) => name),
          'grants',
        );
        throw new HttpError(404, `grant ${params['name']} does not exist; ${hint}`);
      }
      await storage.write([{ key, value: undefined }]);
      return 'revoked';
    }),
  );
}
