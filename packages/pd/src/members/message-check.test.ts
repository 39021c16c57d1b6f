import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '@tessera/base';
import { microtasks } from '@tessera/env/memory';
import { GrpcClient } from '@tessera/grpc';
import { ConfChangeV2, EntryType, type MessageInit, MessageType } from '@tessera/proto/eraftpb';
import * as pdpb from '@tessera/proto/pdpb';
import { Peer, type RaftMessagesInit } from '@tessera/proto/pdpeer';
import { encodeCommand } from '../state/commands.ts';
import { PdState } from '../state/pd-state.ts';
import { Trio } from '../testing/trio.ts';

const GARBAGE = Uint8Array.of(0xff);

test('peer port: invalid messages and progress records neither stop a member nor prevent its restart', async () => {
  const trio = new Trio();
  await trio.start();
  // The members publish their client URLs.
  await trio.pass(1000);
  const leader = await trio.leader(0);
  const { clock, network } = trio;
  const connect = (i: number): GrpcClient =>
    new GrpcClient({ clock, network, tasks: microtasks, log: silentLogger, host: '127.0.0.1', port: 2380 + 10 * i });
  const [toLeader, toFollower] = [connect(leader), connect((leader + 1) % 3)];
  const send = async (client: GrpcClient, batch: RaftMessagesInit): Promise<void> => {
    const stream = client.stream(Peer.Raft, { message: () => undefined, end: () => undefined });
    stream.send(batch);
    stream.halfClose();
    await trio.pass(40);
  };
  const leading = await trio.during(toLeader.unary(Peer.Members, {}));
  const { node, term, lastIndex, members } = await trio.during(toFollower.unary(Peer.Members, {}));
  const member = { memberId: leading.leaderMemberId, clientUrls: ['no URL'] };
  const invalidEntries = [
    { data: GARBAGE },
    { data: encodeCommand({ kind: 'put-member', record: { member } }) },
    { entryType: EntryType.EntryConfChangeV2, data: GARBAGE },
    {
      entryType: EntryType.EntryConfChangeV2,
      data: ConfChangeV2.encode({ changes: [{ nodeId: 9 }], context: GARBAGE }),
    },
  ];
  const fromLeader = (message: MessageInit): Promise<void> =>
    send(toFollower, { messages: [{ from: leading.node, to: node, term, ...message }] });
  const index = lastIndex + 1;
  for (const entry of invalidEntries) {
    const entries = [{ ...entry, index, term }];
    await fromLeader({ msgType: MessageType.MsgAppend, index: lastIndex, logTerm: term, commit: index, entries });
    await send(toLeader, { messages: [{ msgType: MessageType.MsgPropose, from: node, to: leading.node, entries }] });
  }
  const metadata = { index: index + 100, term, confState: { voters: [node, leading.node] } };
  for (const data of [GARBAGE, new PdState().encode()]) {
    await fromLeader({ msgType: MessageType.MsgSnapshot, snapshot: { metadata, data } });
  }
  await fromLeader({ msgType: MessageType.MsgHeartbeat, term: Number.MAX_SAFE_INTEGER });
  const read = {
    msgType: MessageType.MsgReadIndex,
    from: leading.node,
    to: leading.node,
    entries: [{ data: GARBAGE }],
  };
  await send(toLeader, { messages: [read] });
  await send(toLeader, { marks: [{ node: 9, start: 1, index: 1_000_000 }] });
  await trio.pass(500);

  const after = await trio.during(toFollower.unary(Peer.Members, {}));
  assert.deepEqual([after.term, after.members], [term, members]);
  for (const client of [toLeader, toFollower]) client.close();
  await trio.close();
  trio.clients.clear();
  await trio.start();
  assert.ok((await trio.call(await trio.leader(0), pdpb.PD.AllocID, { count: 1 })).id > 0);
  await trio.close();
});
