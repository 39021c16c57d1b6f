/** Sends requests with timestamps that PD has not issued yet, as a client does that takes them from its own clock. */
import { Prng, utf8 } from '@tessera/base';
import { composeTimestamp } from '@tessera/codec';
import { Tikv } from '@tessera/proto/tikvpb';
import type { RegionCalls } from './region-calls.ts';

/** The responses do not matter: the history must stay correct, whether the store serves the request or rejects it. */
export async function sendEarlyRequest(
  calls: RegionCalls,
  text: string,
  aheadMsMax: number,
  runningTs: bigint,
): Promise<void> {
  const prng = new Prng(calls.env.random.u32());
  const key = utf8(text);
  const version = (await calls.timestamp()) + composeTimestamp(prng.int(0, aheadMsMax), prng.int(0, 1000));
  // This check can push the commit timestamp of the running transaction, but never finds its lock expired.
  const status = { primaryKey: key, lockTs: runningTs, currentTs: runningTs, callerStartTs: version };
  await prng.pick<() => Promise<unknown>>([
    () => calls.call(Tikv.KvGet, key, { key, version }),
    () => calls.call(Tikv.KvBatchGet, key, { keys: [key], version }),
    () => calls.call(Tikv.KvScanLock, key, { startKey: key, maxVersion: version, limit: 1 }),
    () => calls.call(Tikv.KvCheckTxnStatus, key, { ...status, verifyIsPrimary: true, resolvingPessimisticLock: true }),
  ])();
}
