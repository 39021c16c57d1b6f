/**
 * Validates a raft message of another member before raft sees it. Raft treats entries and snapshots as opaque bytes, so
 * malformed ones would become durable and then stop each member that applies them, again after every restart.
 */
import { describeError } from '@tessera/base';
import { MemberRecord, type MemberRecordInit } from '@tessera/proto/pdpeer';
import { decodeConfChange, type Entry, type Message, MessageType } from '@tessera/raft';
import { decodeCommand } from '../state/commands.ts';
import { PdState } from '../state/pd-state.ts';

/** No cluster has this many elections. A larger step could exhaust the 53 bits of a term. */
const TERM_STEP_MAX = 2 ** 40;

/** Returns why a member in term `ownTerm` must drop the message, or undefined if the message is valid. */
export function defectOf(message: Message, ownTerm: number): string | undefined {
  const { msgType, term, entries, snapshot } = message;
  if (term - ownTerm > TERM_STEP_MAX) return `term ${term} is too far ahead of term ${ownTerm}`;
  if (message.from === message.to) return 'the message names its receiver as its sender';
  if (msgType === MessageType.MsgReadIndex || msgType === MessageType.MsgReadIndexResp) {
    return 'followers serve no reads, so members exchange no read index messages';
  }
  try {
    // The polls of a member with amnesia, and the responses to them, also carry entries.
    const isPreVote = msgType === MessageType.MsgRequestPreVote || msgType === MessageType.MsgRequestPreVoteResponse;
    if (msgType === MessageType.MsgAppend || isPreVote) entries.forEach(checkEntry);
    else if (msgType === MessageType.MsgPropose) entries.forEach(checkProposal);
    else if (msgType === MessageType.MsgSnapshot && snapshot !== undefined) checkSnapshot(snapshot.data);
    return undefined;
  } catch (error) {
    return describeError(error);
  }
}

function checkEntry(entry: Entry): void {
  const change = decodeConfChange(entry);
  if (change === 'malformed') throw new Error('a membership change cannot be decoded');
  if (change !== undefined) checkRecord(MemberRecord.decode(change.context));
  else if (entry.data.length > 0) {
    const command = decodeCommand(entry.data);
    if (command.kind === 'put-member') checkRecord(command.record);
  }
}

/** A follower forwards only its own member record. All other commands are validated and proposed by the leader. */
function checkProposal(entry: Entry): void {
  const command = decodeConfChange(entry) === undefined ? decodeCommand(entry.data) : undefined;
  if (command?.kind !== 'put-member') throw new Error('a follower may propose only its member record');
  checkRecord(command.record);
}

function checkSnapshot(data: Uint8Array): void {
  const records = PdState.decode(data).members.all();
  if (records.length === 0) throw new Error('a snapshot has no members');
  records.forEach(checkRecord);
}

function checkRecord({ member }: MemberRecordInit): void {
  const invalid = [...(member?.peerUrls ?? []), ...(member?.clientUrls ?? [])].find((url) => !URL.canParse(url));
  if (invalid !== undefined) throw new Error(`a member has the invalid URL ${JSON.stringify(invalid.slice(0, 100))}`);
}
