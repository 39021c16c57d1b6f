import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must, utf8 } from '@tessera/base';
import { type GrpcError, Status } from '@tessera/grpc';
import * as backup from '@tessera/proto/backup';
import { SplitRegionRequest, type SplitRegionResponse } from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';
import { BulkClient } from '../../testing/bulk-client.ts';
import { settle } from '../../testing/test-cluster.ts';

const { UpdateLease, WaitApply, Finish } = backup.PrepareSnapshotBackupRequestType;
const { WaitApplyDone, UpdateLeaseResult } = backup.PrepareSnapshotBackupEventType;

/** One PrepareSnapshotBackup call, as BR keeps it to each store. */
class Preparation {
  readonly #client: BulkClient;
  readonly #answers: backup.PrepareSnapshotBackupResponse[] = [];
  readonly #stream;
  end: { readonly error: GrpcError | undefined } | undefined;

  constructor(client: BulkClient) {
    this.#client = client;
    this.#stream = client.client.stream(backup.Backup.PrepareSnapshotBackup, {
      message: (answer) => void this.#answers.push(answer),
      end: (error) => {
        this.end = { error };
      },
    });
  }

  async ask(request: backup.PrepareSnapshotBackupRequestInit): Promise<backup.PrepareSnapshotBackupResponse> {
    this.#stream.send(request);
    await this.until(() => this.#answers.length > 0);
    return must(this.#answers.shift(), 'an answer');
  }

  async until(condition: () => boolean): Promise<void> {
    for (let i = 0; i < 100 && !condition(); i++) {
      this.#client.cluster.env.clock.advance(20);
      await settle();
    }
    assert.ok(condition());
  }
}

async function split(bulk: BulkClient, key: string): Promise<string> {
  const init = { context: bulk.cluster.context(), splitKeys: [utf8(key)] };
  const request = SplitRegionRequest.decode(SplitRegionRequest.encode(init));
  const { regionError } = await bulk.unary<unknown, SplitRegionResponse>(Tikv.SplitRegion, request);
  return regionError?.message ?? '';
}

test('volumes: region changes are suspended only while a lease is valid', async () => {
  const bulk = await BulkClient.open();
  try {
    const region = must(bulk.cluster.pd.region, 'a region');
    const first = new Preparation(bulk);
    const lease = { ty: UpdateLease, leaseInSeconds: 60 };
    const { ty, lastLeaseIsValid } = await first.ask(lease);
    assert.deepEqual([ty, lastLeaseIsValid], [UpdateLeaseResult, false]);
    assert.equal((await first.ask(lease)).lastLeaseIsValid, true);

    const applied = await first.ask({ ty: WaitApply, regions: [region] });
    assert.deepEqual([applied.ty, applied.region?.id, applied.error], [WaitApplyDone, region.id, undefined]);
    const strange = await first.ask({ ty: WaitApply, regions: [{ id: 99 }] });
    assert.equal(strange.error?.regionNotFound?.regionId, 99);
    const changed = await first.ask({ ty: WaitApply, regions: [{ id: region.id, regionEpoch: { version: 99 } }] });
    assert.match(changed.error?.message ?? '', /epoch not match/);

    assert.match(await split(bulk, 'm'), /volumes are being snapshotted: splits are paused/);
    const tables = await bulk.write(10n, [{ key: utf8('a'), value: utf8('1') }]);
    const busy = (await bulk.ingest(tables))?.serverIsBusy;
    assert.match(busy?.reason ?? '', /^\[Suspended\] .* SST ingestions are paused/);
    assert.ok((busy?.backoffMs ?? 0) > 0);

    const second = new Preparation(bulk);
    assert.equal((await second.ask(lease)).lastLeaseIsValid, true);
    assert.equal(first.end?.error?.status, Status.CANCELLED);
    assert.equal((await second.ask({ ty: Finish })).lastLeaseIsValid, true);
    await second.until(() => second.end !== undefined);
    assert.equal(second.end?.error, undefined);

    const [pending] = await bulk.stream<backup.CheckAdminResponse>(backup.Backup.CheckPendingAdminOp, [{}]);
    assert.deepEqual([pending?.region?.id, pending?.hasPendingAdmin], [region.id, false]);
    assert.equal(await bulk.ingest(tables), undefined);
    assert.equal(await split(bulk, 'm'), '');

    const late = new Preparation(bulk);
    late.ask({ ty: WaitApply, regions: [region] }).catch(() => {});
    await late.until(() => late.end !== undefined);
    assert.equal(late.end?.error?.status, Status.FAILED_PRECONDITION);
  } finally {
    await bulk.cluster.close();
  }
});
