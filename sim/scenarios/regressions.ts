/** Runs that once failed, each with the bug that it found. */
import type { ScenarioName } from './scenarios.ts';

export interface Regression {
  readonly scenario: ScenarioName;
  readonly seed: number;
  readonly seconds: number;
  readonly story: string;
}

export const REGRESSIONS: readonly Regression[] = [
  {
    scenario: 'transfers',
    seed: 1,
    seconds: 20,
    story:
      'a compare-and-swap read while its store was the leader, waited for the disk while another store led, and wrote when its store led again: a lost update',
  },
  {
    scenario: 'storms',
    seed: 300029,
    seconds: 20,
    story:
      'after a kill, the raft log recovered a last batch from the page cache but synced the empty segment after it, and a power loss then lost later acknowledged writes',
  },
  {
    scenario: 'members',
    seed: 810076,
    seconds: 20,
    story:
      'two stores were drained at once and endlessly transferred leadership to each other, so no learner was added: a bug in the simulated operators, not in the product',
  },
  {
    scenario: 'handover',
    seed: 2000005,
    seconds: 20,
    story:
      'leadership moved to a peer that was being demoted while the joint state was ending: it led as a learner and stepped down, the region had no leader for an election timeout, and an abandoned commit left its locks',
  },
  {
    scenario: 'bank',
    seed: 2100017,
    seconds: 20,
    story:
      'the stream of a snapshot broke while its receiver did the last checks: it was complete all the same, was installed, and its files went: the store stopped',
  },
  {
    scenario: 'swaps',
    seed: 1000008,
    seconds: 20,
    story:
      'a store stopped while a slow disk was writing a chunk of a received snapshot: the write was not awaited, and its file stayed open',
  },
  {
    scenario: 'deadlocks',
    seed: 4000032,
    seconds: 20,
    story: 'an engine closed its SST files between two reads of one load, which reopened its file and leaked it',
  },
  {
    scenario: 'handover',
    seed: 3000069,
    seconds: 20,
    story:
      'a prewrite waited for the disk while a leader transfer moved the in-memory locks into a proposal, and then reported that its lock was missing',
  },
  {
    scenario: 'snapshots',
    seed: 5000009,
    seconds: 20,
    story:
      'a snapshot was made between the application of an entry and the write of its batch: it named the index and lacked the data, and so did the replica that took it',
  },
  {
    scenario: 'begins',
    seed: 16,
    seconds: 20,
    story:
      'a new peer voted before it had any data; its store restarted, found the tombstone of the previous peer and removed the log with the vote; the peer voted again in the same term, and two leaders were elected',
  },
  {
    scenario: 'merges',
    seed: 5014,
    seconds: 20,
    story:
      'a snapshot from the same leader was in flight to a peer when a merge was prepared, so the log of that peer started too late to apply the merge',
  },
  {
    scenario: 'merges',
    seed: 40237,
    seconds: 20,
    story:
      'a log read returned the result of an earlier, shorter request, so a merge could have carried too few entries',
  },
  {
    scenario: 'merge-handover',
    seed: 7500007,
    seconds: 20,
    story:
      'a region made by a split campaigned only if its parent still led when the split was on disk: another store led it, without the locks in memory',
  },
  {
    scenario: 'merge-handover',
    seed: 7500012,
    seconds: 20,
    story: 'a pipelined lock was acknowledged although a split preceded it in the log and caused its rejection',
  },
  {
    scenario: 'merge-handover',
    seed: 7700010,
    seconds: 20,
    story: 'the same after the CommitMerge of a neighbor',
  },
  {
    scenario: 'merge-handover',
    seed: 77000001,
    seconds: 20,
    story:
      'a prewrite was proposed after a merge, which made it fail; the next merge carried over the locks of its region, except those that this prewrite would have replaced',
  },
  {
    scenario: 'merge-cluster',
    seed: 78000002,
    seconds: 20,
    story:
      'a replica rejected its snapshot until another region of its store had caught up, and was offered it repeatedly before that region got one, so both kept lagging',
  },
  {
    scenario: 'merge-logs',
    seed: 1596806896,
    seconds: 4,
    story:
      'a log backup waited indefinitely for the transaction of a crashed client, because no reader encountered its lock',
  },
  {
    scenario: 'collector',
    seed: 7500015,
    seconds: 20,
    story: 'a garbage check reopened its file after the engine had closed it',
  },
  {
    scenario: 'merge-lists',
    seed: 13000007,
    seconds: 20,
    story:
      'a merge moved a region while the leaders were read sequentially, and the simulator reported the data that it missed as lost: a simulator bug',
  },
  {
    scenario: 'pd-members',
    seed: 11,
    seconds: 8,
    story:
      'all members of PD were stopped at once: one that was already closing took over the lead, and its timers stayed',
  },
  {
    scenario: 'cluster-calm',
    seed: 2,
    seconds: 5,
    story:
      'the response to a unary call exceeded the flow-control window of its client, and waited for a frame that never came',
  },
  {
    scenario: 'full-disks',
    seed: 1200010,
    seconds: 20,
    story:
      'a region hibernated while a full follower regained space, and its leader never sent that follower entries again',
  },
  {
    scenario: 'merge-coordinators',
    seed: 1300004,
    seconds: 20,
    story:
      'an in-memory lock was lost with its leader, another transaction committed the key, and the Tessera client locked it again on the next read: a lost update',
  },
  {
    scenario: 'tables',
    seed: 5,
    seconds: 20,
    story: 'overlapping calls of one transaction lost updates and wrote duplicates, and builds published empty indexes',
  },
  {
    scenario: 'guests',
    seed: 1,
    seconds: 20,
    story: 'with a TiKV peer, raft batches and replica reads were lost, rejected writes applied, and transfers stalled',
  },
  {
    scenario: 'logs-damage',
    seed: 91280002,
    seconds: 20,
    story:
      'the last entries survived only after a gap, and the intact replica had compacted the entries of that gap, so no replica could be elected',
  },
  {
    scenario: 'log-cluster',
    seed: 91280003,
    seconds: 20,
    story: 'the client retried a delete whose response was lost, and the model did not allow it to take effect twice',
  },
  {
    scenario: 'pd-journals',
    seed: 92282001,
    seconds: 20,
    story: 'the polls of a PD leader that had restarted with a damaged journal postponed every election',
  },
  {
    scenario: 'merge-logs',
    seed: 77100012,
    seconds: 20,
    story: 'a flush of a replaced log backup task wrote the changes of the new task to the old storage',
  },
];
