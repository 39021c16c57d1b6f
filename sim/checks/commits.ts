/**
 * Checks every advance of a leader's commit index, in stores and in PD. A premature commit loses data only after several
 * further faults, so the checks of the data would hardly ever detect it.
 */
import { MessageType, Raft } from '@tessera/raft';
import { CheckFailure } from './check-failure.ts';

/** The entry must be of the leader's term (Raft 5.4.2), and a majority of each set of voters must have acknowledged it. */
function flawOfCommit(raft: Raft): string | undefined {
  const { term, committed, configuration, peers } = raft.status();
  if (raft.termAt(committed) !== term) return `it is of term ${raft.termAt(committed)}`;
  const holders = peers.filter(({ match }) => match >= committed).map(({ id }) => id);
  const lacking = [configuration.voters, configuration.outgoing].find(
    (voters) => voters.length > 0 && 2 * voters.filter((id) => holders.includes(id)).length <= voters.length,
  );
  return lacking && `the voters are ${lacking}, and only the peers ${holders} have it`;
}

/** Calls `onFailure` for every premature commit, until the result is disposed. */
export function watchCommits(onFailure: (failure: CheckFailure) => void): Disposable {
  const { step, onAppended, surviveWithout } = Raft.prototype;
  /** An unsafe recovery commits without a quorum. */
  const forced = new WeakSet<Raft>();
  const checked = <T>(raft: Raft, acknowledge: () => T): T => {
    const { isLeader, committed } = raft;
    const result = acknowledge();
    const hasCommitted = isLeader && raft.isLeader && raft.committed > committed && !forced.has(raft);
    const flaw = hasCommitted ? flawOfCommit(raft) : undefined;
    if (flaw !== undefined)
      onFailure(
        new CheckFailure('commit', `peer ${raft.id} commits entry ${raft.committed} in term ${raft.term}, but ${flaw}`),
      );
    return result;
  };
  Raft.prototype.step = function (message) {
    if (message.msgType !== MessageType.MsgAppendResponse) return step.call(this, message);
    return checked(this, () => step.call(this, message));
  };
  Raft.prototype.onAppended = function (append) {
    checked(this, () => onAppended.call(this, append));
  };
  Raft.prototype.surviveWithout = function (lost) {
    if (lost.length > 0) forced.add(this);
    surviveWithout.call(this, lost);
  };
  return { [Symbol.dispose]: () => void Object.assign(Raft.prototype, { step, onAppended, surviveWithout }) };
}
