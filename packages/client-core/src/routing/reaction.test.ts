import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as errorpb from '@tessera/proto/errorpb';
import { reactTo } from './reaction.ts';

/** Encodes and decodes the error, as if a store had sent it. */
const error = (init: errorpb.ErrorInit): errorpb.Error => errorpb.Error.decode(errorpb.Error.encode(init));

const table: readonly (readonly [string, errorpb.ErrorInit, string, string | undefined])[] = [
  ['NotLeader', { notLeader: { leader: { id: 3, storeId: 2 } } }, 'switch-leader', 'updateLeader'],
  ['NotLeader', { notLeader: {} }, 'next-peer', 'regionScheduling'],
  ['EpochNotMatch', { epochNotMatch: { currentRegions: [{ id: 1 }] } }, 'replace', 'regionMiss'],
  ['RegionNotFound', { regionNotFound: {} }, 'invalidate', 'regionMiss'],
  ['KeyNotInRegion', { keyNotInRegion: {} }, 'invalidate', 'regionMiss'],
  ['MismatchPeerId', { mismatchPeerId: {} }, 'invalidate', 'regionMiss'],
  ['StoreNotMatch', { storeNotMatch: {} }, 'invalidate', 'regionMiss'],
  ['ServerIsBusy', { serverIsBusy: { reason: 'scheduler is busy' } }, 'keep', 'serverBusy'],
  ['StaleCommand', { staleCommand: {} }, 'keep', 'staleCommand'],
  ['MaxTimestampNotSynced', { maxTimestampNotSynced: {} }, 'keep', 'maxTsNotSynced'],
  ['ReadIndexNotReady', { readIndexNotReady: {} }, 'keep', 'regionScheduling'],
  ['ProposalInMergingMode', { proposalInMergingMode: {} }, 'keep', 'regionScheduling'],
  ['RegionNotInitialized', { regionNotInitialized: {} }, 'keep', 'regionNotInitialized'],
  ['RecoveryInProgress', { recoveryInProgress: {} }, 'keep', 'recoveryInProgress'],
  ['DiskFull', { diskFull: {} }, 'keep', 'diskFull'],
  ['IsWitness', { isWitness: {} }, 'invalidate', 'isWitness'],
  ['DataIsNotReady', { dataIsNotReady: {} }, 'keep', 'regionMiss'],
  ['UndeterminedResult', { undeterminedResult: {} }, 'keep', 'staleCommand'],
  ['Other', { message: 'TiKV is Closing' }, 'next-peer', 'regionScheduling'],
];

for (const [reason, init, region, backoff] of table) {
  test(`reaction: ${reason} ${JSON.stringify(init)} -> ${region}, pause ${backoff}`, () => {
    const reaction = reactTo(error(init));
    assert.equal(reaction.reason, reason);
    assert.equal(reaction.region.kind, region);
    assert.equal(reaction.backoff, backoff);
    assert.equal(reaction.fatal, undefined);
  });
}

test('reaction: too large entries and flashbacks are not retried', () => {
  for (const init of [{ raftEntryTooLarge: {} }, { flashbackInProgress: {} }, { flashbackNotPrepared: {} }]) {
    assert.equal(reactTo(error(init)).fatal, true);
  }
});

test('reaction: StoreNotMatch refreshes the address, and lost proposals count as maybe applied', () => {
  assert.equal(reactTo(error({ storeNotMatch: {} })).resolveStore, true);
  assert.equal(reactTo(error({ staleCommand: {} })).maybeApplied, true);
  assert.equal(reactTo(error({ undeterminedResult: {} })).maybeApplied, true);
  assert.equal(reactTo(error({ notLeader: {} })).maybeApplied, undefined);
});
