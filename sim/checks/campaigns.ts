/**
 * Checks that no peer campaigns among outdated voters, in stores and in PD. Such a campaign elects a second leader only with a
 * partition between the old and the new quorum, which random faults hardly ever produce.
 */
import { decodeConfChange, Raft } from '@tessera/raft';
import { CheckFailure } from './check-failure.ts';

/** Calls `onFailure` when a peer applies a membership change that it knew to be committed when it campaigned. */
export function watchCampaigns(onFailure: (failure: CheckFailure) => void): Disposable {
  const { tick, step, onApplied } = Raft.prototype;
  const committedAtCampaign = new WeakMap<Raft, number>();
  const watched = <T>(raft: Raft, act: () => T): T => {
    const { isFollower, committed } = raft;
    const result = act();
    if (isFollower && !raft.isFollower) committedAtCampaign.set(raft, committed);
    return result;
  };
  Raft.prototype.tick = function () {
    watched(this, () => tick.call(this));
  };
  Raft.prototype.step = function (message) {
    return watched(this, () => step.call(this, message));
  };
  Raft.prototype.onApplied = function (apply) {
    const committed = committedAtCampaign.get(this) ?? 0;
    const late = apply.entries.find((entry) => entry.index <= committed && decodeConfChange(entry) !== undefined);
    if (late !== undefined)
      onFailure(new CheckFailure('campaign', `peer ${this.id} campaigned before it applied entry ${late.index}`));
    onApplied.call(this, apply);
  };
  return { [Symbol.dispose]: () => void Object.assign(Raft.prototype, { tick, step, onApplied }) };
}
