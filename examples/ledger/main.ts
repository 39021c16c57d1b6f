/** Tries the ledger. Its argument is a location. `TOKEN` is the token for a cluster with users. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { ConstraintError, open } from '@tessera/kv';
import { openLedger } from './ledger.ts';

await using receiver = createServer((_, response) => response.writeHead(204).end()).listen(0, '127.0.0.1');
await once(receiver, 'listening');
const webhookUrl = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}`;

await using db = await open(process.argv[2] ?? ':memory:', {
  app: 'ledger',
  token: process.env['TOKEN'],
  tracing: true,
});
const ledger = await openLedger(db);
ledger.sendWebhooks();

const [guest, hotel, room] = [db.newId(), db.newId(), db.newId()];
await ledger.accounts.insert([
  { id: guest, cents: 10_000, webhookUrl },
  { id: hotel, cents: 0, webhookUrl },
]);
const payment = (cents: number) => ({ id: db.newId(), payer: guest, payee: hotel, cents });
const may = (day: number) => new Date(Date.UTC(2030, 4, day));
const report = (error: unknown) => console.log(error instanceof ConstraintError ? error.constraint : error);

const jobId = await ledger.book(payment(6000), room, may(1), may(4));
await ledger.book(payment(2000), room, may(3), may(5)).catch(report); // noOverlap
await ledger.pay(payment(5000)).catch(report); // noOverdraft
await ledger.accounts.delete(hotel).catch(report); // payee
console.log((await ledger.accounts.get(guest))?.cents, await ledger.webhooks.result(jobId)); // 4000 204
