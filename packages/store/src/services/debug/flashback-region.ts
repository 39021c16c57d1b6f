/**
 * Serves debugpb.Debug.FlashbackToVersion. `tikv-ctl flashback` reverts regions one by one, through the leader of each.
 * It calls the method twice: without a commit timestamp to prepare the region, and with one to execute the flashback.
 * Keys are encoded region keys (see `async_key_range_flashback_to_version` in TiKV).
 */
import { decodeBound } from '@tessera/codec';
import { GrpcError, Status } from '@tessera/grpc';
import type { FlashbackToVersionRequest } from '@tessera/proto/debugpb';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import type { Region } from '@tessera/proto/metapb';
import type { TxnStorage } from '@tessera/storage';

type Outcome = kvrpcpb.FlashbackToVersionResponseInit;

export async function flashbackRegion(
  { txn, storeId, nowMs }: { readonly txn: TxnStorage; readonly storeId: number; nowMs(): number },
  region: Region,
  request: FlashbackToVersionRequest,
): Promise<void> {
  const { version, startTs, commitTs } = request;
  const prepares = commitTs === 0n;
  if (prepares && region.isInFlashback) return;
  if (!prepares && !region.isInFlashback) throw failed('not in flashback state');
  const context = { regionId: region.id, regionEpoch: region.regionEpoch, peer: peerOn(region, storeId) };
  const init = {
    context,
    version,
    startTs,
    startKey: decodeBound(request.startKey),
    endKey: decodeBound(request.endKey),
  };
  const { regionError, error } = await new Promise<Outcome>((done) => {
    const reply = { receivedMs: nowMs(), done, doneEncoded: () => {} };
    if (prepares) txn.prepareFlashback(owned(kvrpcpb.PrepareFlashbackToVersionRequest, init), reply);
    else txn.flashback(owned(kvrpcpb.FlashbackToVersionRequest, { ...init, commitTs }), reply);
  });
  if (regionError !== undefined) throw failed(`region error: ${regionError.message}`);
  if (error !== undefined && error !== '') throw failed(error);
}

const failed = (why: string): GrpcError => new GrpcError(Status.UNKNOWN, `flashback failed: ${why}`);
const peerOn = ({ peers }: Region, id: number) => peers.find(({ storeId }) => storeId === id);

function owned<T, I>(type: { encode(init: I): Uint8Array; decode(bytes: Uint8Array): T }, init: I): T {
  return type.decode(type.encode(init));
}
