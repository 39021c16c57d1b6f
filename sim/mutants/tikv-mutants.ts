/** The faults that a real TiKV once revealed, as mutants of the scenario `guests`. */
import { Reader } from '@tessera/proto';
import { RaftCmdRequest } from '@tessera/proto/raft_cmdpb';
import { RaftMessage } from '@tessera/proto/raft_serverpb';
import { MessageType } from '@tessera/raft';
import type { Mutant } from './mutant.ts';
import { onPeers } from './mutant-tools.ts';

/** Passes every message that `type` decodes to `change`. Returns a function that undoes this. */
function onDecoded<M>(type: { decode(bytes: Uint8Array): M }, change: (message: M) => void): () => void {
  const { decode } = type;
  type.decode = (bytes) => {
    const message = decode.call(type, bytes);
    change(message);
    return message;
  };
  return () => {
    type.decode = decode;
  };
}

export const TIKV_MUTANTS: readonly Mutant[] = [
  {
    name: 'tikv-time-as-number',
    what: 'the time in nanoseconds of a batch of raft messages is decoded as a number',
    scenario: 'guests',
    apply() {
      const { uint64Big } = Reader.prototype;
      Reader.prototype.uint64Big = function (this: Reader) {
        return BigInt(this.uint64());
      };
      return () => {
        Reader.prototype.uint64Big = uint64Big;
      };
    },
  },
  {
    name: 'tikv-write-unchecked',
    what: 'replicas apply the writes that TiKV rejects at apply time',
    scenario: 'guests',
    // The checks see no requests. The writes themselves are applied from the encoded command.
    apply: () =>
      onDecoded(RaftCmdRequest, (command) => {
        if (command.header?.peer !== undefined) command.requests = [];
      }),
  },
  {
    name: 'tikv-read-index-lost',
    what: 'a ReadIndex response without a sender is dropped',
    scenario: 'guests',
    apply: () =>
      onDecoded(RaftMessage, ({ message }) => {
        if (message?.msgType === MessageType.MsgReadIndexResp && message.from === 0) message.to = 0;
      }),
  },
  {
    name: 'tikv-transfer-forced',
    what: 'a leader tells a TiKV peer to campaign without offering the leadership first',
    scenario: 'guests',
    apply: () =>
      onPeers((_, { outbox }) => {
        const { add } = Object.getPrototypeOf(outbox) as typeof outbox;
        outbox.add = (peer, message) => {
          if (peer.isLeader && message.msgType === MessageType.MsgTransferLeader) peer.raft.transferLeader(message.to);
          else add.call(outbox, peer, message);
        };
      }),
  },
];
