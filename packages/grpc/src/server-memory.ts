/**
 * The shares of a memory budget with which a server admits requests (`request-admission.ts`), and the accounts of a
 * connection in them.
 *
 * The window that a stream has before any reservation is small, because thousands of streams may wait at once. A busy
 * stream enlarges it from a share of its own.
 */
import { isLargeRequest, SMALL_REQUEST_BYTES } from '@tessera/base';
import { MemoryAccount, type MemoryBudget, type MemoryShare, type Reservation } from '@tessera/env';

const KIB = 1024;
const MIB = 1024 * KIB;

/** The call and the decoded request. */
const CALL_BYTES = KIB;
/** A nested message or an entry of a repeated field: its decoded objects, what a handler keeps for each key, and as much garbage. */
export const ELEMENT_BYTES = 1024;
/** Elements take at most about this many times the reservation that the size of their message has. */
export const ELEMENTS_FACTOR = 32;
/** A handler works on at most this much of a message at a time. It is the default size of the largest raft entry. */
export const WORKING_BYTES_MAX: number = 8 * MIB; // DRAWN: 300, 4096
/** A write is copied into a raft entry, a batch of the raft log, and the messages to other stores. */
const COPIES = 3;
/** This admits 48 MiB of writes. More would only delay the heartbeats that follow them to other stores. */
const LARGE_REQUESTS_BYTES_MAX = 192 * MIB;
/** The initial windows of this many streams equal the budget. */
const WINDOWS_PER_BUDGET = 8192;

export interface ServerMemory {
  /** Small requests have their own share, so that commits and point reads do not queue behind large writes. */
  readonly smallRequests: MemoryShare;
  readonly largeRequests: MemoryShare;
  /** The buffers of requests that are arriving, or that are complete and have not started. */
  readonly buffered: MemoryShare;
  /** The bytes that have arrived without a reservation: within an initial window, or from another server. */
  readonly received: MemoryShare;
  /** The windows of busy streams beyond their initial size. */
  readonly windows: MemoryShare;
  /** Responses that are being built, or that clients have not read yet. */
  readonly responses: MemoryShare;
  /** The flow control window of a new stream. */
  readonly initialWindowBytes: number;
}

/** `quotaBytes` limits the requests that are being received and the unread responses together. */
export function serverMemory(budget: MemoryBudget, quotaBytes: number): ServerMemory {
  const { limitBytes } = budget;
  const floor = (part: number, maxBytes: number): number => Math.min(limitBytes * part, maxBytes);
  const windowsBytes = floor(1 / 32, 256 * MIB);
  const largeBytes = floor(1 / 3, LARGE_REQUESTS_BYTES_MAX);
  // A small request may wait for other memory, such as that of its response.
  const smallRequests = budget.share('small requests', {
    floorBytes: floor(1 / 32, 64 * MIB),
    capBytes: () => limitBytes / 8,
    isLasting: true,
  });
  // The cap leaves memory for the writes that the leaders on other stores replicate to this one.
  const largeRequests = budget.share('large requests', { capBytes: () => Math.min(largeBytes, 2 * quotaBytes) });
  // Buffering is optional, so it leaves half of the free memory to the work that completes requests.
  const buffered: MemoryShare = budget.share('buffered requests', {
    capBytes: () => Math.min(limitBytes / 3, quotaBytes / 4, (budget.freeBytes + buffered.usedBytes) / 2),
    isLasting: true,
  });
  return {
    smallRequests,
    largeRequests,
    buffered,
    received: budget.share('received bytes', { isLasting: true }),
    windows: budget.share('flow control windows', { floorBytes: windowsBytes, capBytes: () => windowsBytes }),
    responses: budget.share('responses', {
      floorBytes: floor(1 / 64, 16 * MIB),
      capBytes: () => Math.min(limitBytes / 3, quotaBytes / 2),
      // A read may arrive in one message with a large write.
      awaitedBy: largeRequests,
    }),
    initialWindowBytes: Math.max(SMALL_REQUEST_BYTES, Math.floor(limitBytes / WINDOWS_PER_BUDGET)),
  };
}

/** What one connection holds of each share. */
export class ConnectionMemory {
  readonly smallRequests: MemoryAccount;
  /** The small requests that overtake others. They must not queue behind those in `smallRequests`. */
  readonly overtaking: MemoryAccount;
  readonly largeRequests: MemoryAccount;
  readonly buffered: MemoryAccount;

  constructor(shares: ServerMemory) {
    this.smallRequests = new MemoryAccount(shares.smallRequests);
    this.overtaking = new MemoryAccount(shares.smallRequests);
    this.largeRequests = new MemoryAccount(shares.largeRequests);
    this.buffered = new MemoryAccount(shares.buffered);
  }

  accountFor(messageBytes: number): MemoryAccount {
    return isLargeRequest(messageBytes) ? this.largeRequests : this.smallRequests;
  }
}

/** Returns the memory that a request message takes until it has its response. */
export function requestCost(messageBytes: number): number {
  return CALL_BYTES + messageBytes + COPIES * Math.min(messageBytes, WORKING_BYTES_MAX);
}

/** Releases the memory for the copies of a message, when it is known that none will be made. Call it at most once. */
export function releaseCopies(memory: Reservation | undefined, messageBytes: number): void {
  if (memory === undefined || memory.bytes <= messageBytes) return;
  memory.resize(Math.max(messageBytes, memory.bytes - COPIES * Math.min(messageBytes, WORKING_BYTES_MAX)));
}

/** Returns the size of the largest request that fits into the budget. */
export function requestBytesMax({ largeRequests: { maxBytes } }: ServerMemory): number {
  return Math.floor(Math.max(maxBytes / 2, maxBytes - COPIES * WORKING_BYTES_MAX));
}
