/**
 * The part of a liveness heartbeat that carries store leases. It follows the fields of `remote-stores.ts`, where stores
 * without store leases ignore it. All numbers are little-endian float64, except for the notice kinds.
 *
 *   sentMs | epoch | supportedRun | supportedMs | durationMs | count | count x notice
 *   notice: kind (1) | regionId | peerId | term | value
 */

export const NoticeKind = {
  /** Leader `peerId` asks the member `value` to fortify it. */
  Fortify: 1,
  /** Member `peerId` has fortified the leader in support epoch `value`. */
  Fortified: 2,
  /** Leader `peerId` has committed its entry at index `value`. */
  Commit: 3,
  /** Member `value` asks whether `peerId` still leads. The response is a heartbeat or a Release. */
  Query: 4,
  /** Peer `peerId` does not lead in `term`, and never will again. */
  Release: 5,
} as const;

export interface Notice {
  /** A `NoticeKind`. Unknown kinds are ignored. */
  readonly kind: number;
  readonly regionId: number;
  readonly peerId: number;
  readonly term: number;
  readonly value: number;
}

export interface SupportFields {
  /** The sender's monotonic time. Every liveness heartbeat is a request for support, which this time identifies. */
  readonly sentMs: number;
  /** The epoch in which the sender supports the receiver, or 0 if it does not. */
  readonly epoch: number;
  /** The incarnation and the `sentMs` of the receiver's latest request in that epoch. */
  readonly supportedRun: number;
  readonly supportedMs: number;
  /** The epoch lasts at least this long after that request arrived, on the sender's clock. */
  readonly durationMs: number;
}

const HEADER_BYTES = 48;
const NOTICE_BYTES = 33;

/** Returns `heartbeat` followed by the fields and the notices. */
export function appendLeaseMessage(
  heartbeat: Uint8Array,
  fields: SupportFields,
  notices: readonly Notice[],
): Uint8Array {
  const bytes = new Uint8Array(heartbeat.length + HEADER_BYTES + notices.length * NOTICE_BYTES);
  bytes.set(heartbeat);
  const view = new DataView(bytes.buffer, heartbeat.length);
  view.setFloat64(0, fields.sentMs, true);
  view.setFloat64(8, fields.epoch, true);
  view.setFloat64(16, fields.supportedRun, true);
  view.setFloat64(24, fields.supportedMs, true);
  view.setFloat64(32, fields.durationMs, true);
  view.setFloat64(40, notices.length, true);
  let at = HEADER_BYTES;
  for (const { kind, regionId, peerId, term, value } of notices) {
    view.setUint8(at, kind);
    view.setFloat64(at + 1, regionId, true);
    view.setFloat64(at + 9, peerId, true);
    view.setFloat64(at + 17, term, true);
    view.setFloat64(at + 25, value, true);
    at += NOTICE_BYTES;
  }
  return bytes;
}

/** Returns undefined if `bytes` is empty or malformed. Notices with invalid numbers are skipped. */
export function decodeLeaseMessage(bytes: Uint8Array): (SupportFields & { notices: readonly Notice[] }) | undefined {
  if (bytes.length < HEADER_BYTES) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const number = (at: number): number => view.getFloat64(at, true);
  for (let at = 0; at < HEADER_BYTES; at += 8) if (!Number.isFinite(number(at))) return undefined;
  const end = HEADER_BYTES + number(40) * NOTICE_BYTES;
  if (!isCount(number(40)) || end > bytes.length) return undefined;
  const notices: Notice[] = [];
  for (let at = HEADER_BYTES; at < end; at += NOTICE_BYTES) {
    const regionId = number(at + 1);
    const peerId = number(at + 9);
    const term = number(at + 17);
    const value = number(at + 25);
    if (!isCount(regionId) || !isCount(peerId) || !isCount(term) || !isCount(value) || term === 0) continue;
    notices.push({ kind: view.getUint8(at), regionId, peerId, term, value });
  }
  return {
    sentMs: number(0),
    epoch: number(8),
    supportedRun: number(16),
    supportedMs: number(24),
    durationMs: number(32),
    notices,
  };
}

function isCount(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0;
}
