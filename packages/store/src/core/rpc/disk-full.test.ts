import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CommitRequest, DiskFullOpt, Op, PrewriteRequest } from '@tessera/proto/kvrpcpb';
import { diskFullRule } from './disk-full.ts';

test('disk full: the exemption of a commit does not apply to a prewrite that shares its context', () => {
  const context = { regionId: 7, regionEpoch: { version: 3 } };
  const [, commit] = [1, 2].map(() => CommitRequest.decode(CommitRequest.encode({ context })));
  const prewrite = PrewriteRequest.decode(PrewriteRequest.encode({ context, mutations: [{ op: Op.Put }] }));
  assert.ok(commit !== undefined && commit.context === prewrite.context);
  diskFullRule('kv_commit')?.(commit);
  diskFullRule('kv_prewrite')?.(prewrite);
  assert.equal(commit.context?.diskFullOpt, DiskFullOpt.AllowedOnAlreadyFull);
  assert.equal(prewrite.context?.diskFullOpt, DiskFullOpt.NotAllowedOnFull);
});
