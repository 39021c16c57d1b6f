/**
 * pdpb.PD: timestamps. Each request gets one response, in order. client-go batches thousands of timestamps into one
 * request, whereas client-java opens a stream per request and half-closes it immediately.
 *
 * HOT: the decoded message is the only allocation per request.
 */

import { PD_ISOLATED, PD_RETIRED } from '@tessera/codec/error-texts';
import { LOGICAL_BITS } from '@tessera/codec/timestamp';
import { GrpcError, type ServerCall, Status, type StreamReceiver } from '@tessera/grpc';
import { STORE_CALLER_ID } from '@tessera/pd-client';
import * as pdpb from '@tessera/proto/pdpb';
import { unknown } from '../cluster/failure.ts';
import type { TsoConsumer, TsoError } from '../cluster/tso.ts';
import type { LeaderContext } from '../context.ts';
import { readHex } from '../state/pd-storage.ts';
import type { Rpc } from './rpc.ts';

const { PD } = pdpb;

const REFUSALS: Readonly<Record<TsoError, readonly [Status, string]>> = {
  count: [Status.INVALID_ARGUMENT, `tso count should be positive and below ${1 << LOGICAL_BITS}`],
  busy: [Status.RESOURCE_EXHAUSTED, 'too many timestamp requests are waiting'],
  stopped: [Status.UNAVAILABLE, 'server is stopping'],
};

const RETIRED = `${PD_RETIRED.text}: it has handed the cluster to TiKV's PD`;
const ISOLATED = `${PD_ISOLATED.text}, so it cannot rule out that another PD has replaced it`;

class TsoStream implements StreamReceiver, TsoConsumer {
  readonly #rpc: Rpc;
  readonly #pd: LeaderContext;
  readonly #call: ServerCall;
  /** One object is reused for all responses, because each is encoded before the next grant. */
  readonly #response: {
    header: pdpb.ResponseHeaderInit;
    count: number;
    timestamp: { physical: number; logical: number };
    leadMs: number;
    isClockBehind: boolean;
    steadyMs: number;
  };
  #waiting = 0;
  /** The arrival time of the oldest waiting request. */
  #sinceMs = 0;
  #halfClosed = false;

  constructor(rpc: Rpc, pd: LeaderContext, call: ServerCall) {
    this.#rpc = rpc;
    this.#pd = pd;
    this.#call = call;
    this.#response = {
      header: rpc.header,
      count: 0,
      timestamp: { physical: 0, logical: 0 },
      leadMs: 0,
      isClockBehind: false,
      steadyMs: 0,
    };
  }

  message(bytes: Uint8Array): void {
    const request = pdpb.TsoRequest.decode(bytes);
    if (this.#rpc.rejectsCluster(this.#call, request.header)) return;
    if (request.dcLocation !== '' && request.dcLocation !== 'global') {
      this.#call.finish(Status.INVALID_ARGUMENT, `unknown dc_location ${JSON.stringify(request.dcLocation)}`);
    } else {
      if (request.header?.callerId === STORE_CALLER_ID) this.#pd.witnesses?.noteRequestOfStore();
      if (this.#waiting++ === 0) this.#sinceMs = this.#pd.clock.monotonicMs();
      this.#pd.metrics.times.tsoRequest(request.count);
      this.#pd.tso.request(request.count, this);
    }
  }

  granted(physicalMs: number, logical: number, count: number): void {
    if (this.#pd.witnesses?.isIsolated === true) {
      this.#call.finish(Status.UNAVAILABLE, ISOLATED);
      return;
    }
    this.#response.count = count;
    this.#response.timestamp.physical = physicalMs;
    this.#response.timestamp.logical = logical;
    const { tso } = this.#pd;
    this.#response.leadMs = physicalMs - tso.calendarMs;
    this.#response.isClockBehind = tso.isClockBehind;
    this.#response.steadyMs = tso.steadyMs;
    this.#call.send(pdpb.TsoResponse, this.#response);
    this.#pd.metrics.times.tsoGranted(this.#pd.clock.monotonicMs() - this.#sinceMs);
    this.#responded();
  }

  refused(reason: TsoError): void {
    const [status, message] = REFUSALS[reason];
    this.#call.finish(status, this.#pd.storage.log.state.isRetired ? RETIRED : message);
  }

  halfClosed(): void {
    this.#halfClosed = true;
    if (this.#waiting === 0) this.#call.finish();
  }

  #responded(): void {
    this.#waiting--;
    if (this.#halfClosed && this.#waiting === 0) this.#call.finish();
  }
}

/** Allocates one timestamp. */
export function oneTimestamp(pd: LeaderContext): Promise<{ physical: number; logical: number }> {
  return new Promise((resolve, reject) => {
    pd.tso.request(1, {
      granted: (physical, logical) => resolve({ physical, logical }),
      refused: (reason) => reject(new GrpcError(...REFUSALS[reason])),
    });
  });
}

export function composeTs(timestamp: { readonly physical: number; readonly logical: number }): bigint {
  return (BigInt(timestamp.physical) << BigInt(LOGICAL_BITS)) + BigInt(timestamp.logical);
}

export function registerTsoService(rpc: Rpc, pd: LeaderContext): void {
  rpc.stream(PD.Tso, (call) => new TsoStream(rpc, pd, call));
  rpc.pd(PD.GetMinTS, async () => {
    const timestamp = await oneTimestamp(pd);
    if (pd.witnesses?.isIsolated === true) throw new GrpcError(Status.UNAVAILABLE, ISOLATED);
    return { timestamp };
  });
  rpc.pd(PD.GetExternalTimestamp, () => ({ timestamp: readHex(pd.storage.get(pd.keys.externalTimestamp)) }));
  rpc.pd(PD.SetExternalTimestamp, async ({ timestamp }) => {
    const now = composeTs(await oneTimestamp(pd));
    return pd.storage.change(async () => {
      const current = readHex(pd.storage.get(pd.keys.externalTimestamp));
      if (timestamp > now) return unknown(`the external timestamp ${timestamp} is larger than the current ts ${now}`);
      if (timestamp <= current) return unknown(`the external timestamp ${timestamp} is not larger than ${current}`);
      await pd.storage.write([{ key: pd.keys.externalTimestamp, value: timestamp.toString(16) }]);
      return {};
    });
  });
}
