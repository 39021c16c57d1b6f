/** The operations of the ledger, and the data with which each side starts. */
import { scaled } from '../../harness/scaled.ts';

export const [ACCOUNTS, TRANSFERS, CALLERS] = [scaled(5000), scaled(50_000), 16];
export const OPENING_CENTS = 1_000_000;

export type Isolation = 'snapshot' | 'serializable';

/** The queries return IDs, by which the sides are compared. */
export interface Service extends AsyncDisposable {
  serverCpuUs(): number;
  /** The newest 20 transfers from or to an account. */
  statement(account: number): Promise<number[]>;
  byIds(ids: readonly number[]): Promise<number[]>;
  /** The ten accounts that have paid most. */
  topPayers(): Promise<number[]>;
  /** Checks the payer's balance, moves a cent and records that. */
  transfer(id: number, payer: number, payee: number, isolation: Isolation): Promise<unknown>;
  /** Books the hour `id` of a room, after checking that it is free. */
  book(id: number, room: number, isolation: Isolation): Promise<unknown>;
  enqueue(id: number): Promise<unknown>;
  consume(handler: () => void): void;
}

export function earlierTransfers(): Record<'id' | 'payer' | 'payee' | 'cents', number>[] {
  return Array.from({ length: TRANSFERS }, (_, id) => ({
    id,
    payer: (id * 7919) % ACCOUNTS,
    payee: (id * 613 + 1) % ACCOUNTS,
    cents: 1 + ((id * id) % 99_991),
  }));
}
