/** `ctl encryption-status`: shows how much data of each server is in plaintext or under a retired data key. */
import { describeError, TesseraError } from '@tessera/base';
import type { EncryptionStatus } from '@tessera/codec/store-report';
import type { Command } from 'commander';
import { json, print, terminal } from '../common/terminal.ts';
import { table } from './listing.ts';
import { ApiCommand, type PdApi } from './pd-api.ts';
import { isJson } from './session.ts';

/** A server that has not reported has only a name. */
type Row = { readonly server: string } & Partial<EncryptionStatus>;

export function encryptionStatusCommand(): Command {
  return new ApiCommand('encryption-status')
    .description('show the bytes that each store and PD member has in plaintext or under a retired data key')
    .apiAction(async (api) => {
      const rows = await ofMembers(api).catch((error: unknown) => [unreported('PD', error)]);
      for (const { id, status_address: address = '' } of (await api.stores()).sort((a, b) => a.id - b.id)) {
        const server = `store ${id}`;
        rows.push(await ofStore(api, server, address).catch((error: unknown) => unreported(server, error)));
      }
      const head = ['SERVER', 'ENCRYPTION', 'PLAINTEXT BYTES', 'RETIRED KEY BYTES'];
      print(isJson(api.options) ? json(rows) : table(head, rows.map(cellsOf)));
      const missing = rows.flatMap(({ server, isEnabled }) => (isEnabled === undefined ? [server] : []));
      if (missing.length === 0) return;
      throw new TesseraError(
        'CLI:NoAnswer',
        `no status from ${missing.join(', ')}: each server must be reachable and run Tessera`,
      );
    });
}

async function ofMembers(api: PdApi): Promise<Row[]> {
  const members = await api.get<({ name: string } & Partial<EncryptionStatus>)[]>('/encryption');
  return members.map(({ name, ...status }) => ({ server: `PD ${name}`, ...status }));
}

async function ofStore(api: PdApi, server: string, address: string): Promise<Row> {
  if (address === '') throw new TesseraError('CLI:NoAnswer', 'it has no status port; set server.status-addr');
  const { status, text } = await api.requestStore(address, 'GET', '/encryption');
  if (status !== 200) throw new TesseraError('CLI:NoAnswer', text || `status ${status}`);
  return { server, ...(JSON.parse(text) as EncryptionStatus) };
}

function unreported(server: string, error: unknown): Row {
  terminal.err(`${server}: ${describeError(error)}\n`);
  return { server };
}

function cellsOf({ server, isEnabled, plaintextBytes, retiredKeyBytes }: Row): string[] {
  if (isEnabled) return [server, 'on', `${plaintextBytes}`, `${retiredKeyBytes}`];
  return [server, isEnabled === undefined ? 'unknown' : 'off', '-', '-'];
}
