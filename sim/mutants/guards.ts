/**
 * The conditions and calls in the product that uphold its guarantees. Removing one makes a mutant (`source-edits.ts`).
 * Guards are found by their text, so they can move between files. This file must not load the product.
 */
import type { Mutant } from './mutant.ts';

/** A text that occurs once in the product, with one expression between « and », and the replacement of that expression. */
export type Edit = readonly [marked: string, replacement: string];

interface Guard extends Pick<Mutant, 'name' | 'what' | 'scenario'> {
  /** A guard that the product has in several places needs several edits. */
  readonly edits: readonly Edit[];
}

export function originalOf([marked]: Edit): string {
  return marked.replace(/[«»]/g, '');
}

export const GUARDS: readonly Guard[] = [
  // Queues
  {
    name: 'job-any-holder',
    what: 'a former holder can change a job',
    scenario: 'embedded',
    edits: [
      ['return «current?.token === state.token && current.attempts === state.attempts» ?', 'current !== undefined'],
    ],
  },
  {
    name: 'job-any-token',
    what: 'a holder that has released its job can change the next delivery',
    scenario: 'embedded',
    edits: [['return «current?.token === state.token» &&', 'current !== undefined && current.token !== null']],
  },
  {
    name: 'job-endless-attempts',
    what: 'a job whose last lease has expired is delivered again',
    scenario: 'embedded',
    edits: [["if («old.token !== null && old.attempts >= this.#setting(old, 'maxAttempts')»)", 'false']],
  },
  {
    name: 'job-never-dead',
    what: 'a job that has failed its last attempt is retried',
    scenario: 'embedded',
    edits: [['usesAttempt && «old.attempts >= maxAttempts»', 'false']],
  },
  {
    name: 'job-not-permanent',
    what: 'a permanent failure is retried',
    scenario: 'embedded',
    edits: [['if («isPermanent» || (usesAttempt', 'false']],
  },
  {
    name: 'job-no-backoff',
    what: 'a failed job is due at once',
    scenario: 'embedded',
    edits: [['{ ...old, dueMs: txn.nowMs + «delayMs», token', '0']],
  },
  {
    name: 'job-no-delay',
    what: 'a delayed job is due at once',
    scenario: 'embedded',
    edits: [['this.#create(txn, body, txn.nowMs + «delayMs»', '0']],
  },
  {
    name: 'job-release-counts',
    what: 'a release uses up an attempt',
    scenario: 'embedded',
    edits: [['attempts: «old.attempts - 1», token: null', 'old.attempts']],
  },
  {
    name: 'job-pause-ignored',
    what: 'a paused queue delivers jobs',
    scenario: 'embedded',
    edits: [['if («isPaused» || (limits', 'false']],
  },
  {
    name: 'job-duplicate',
    what: 'a deduplication key is ignored',
    scenario: 'embedded',
    edits: [['if («holder !== undefined») return reruns', 'false']],
  },
  {
    name: 'job-revived-duplicate',
    what: 'a dead job is revived although another job has its key',
    scenario: 'embedded',
    edits: [['«(await this.#holderOfDedupeKey(txn, dead)) !== undefined»', 'false']],
  },
  {
    name: 'job-revived-keyless',
    what: 'a revived job does not take its deduplication key',
    scenario: 'embedded',
    edits: [['«this.#holdDedupeKey(txn, id, dead)»', 'undefined']],
  },
  {
    name: 'job-priority-reversed',
    what: 'a job with a lower priority is delivered first',
    scenario: 'embedded',
    edits: [["this.records.key('rank', «-priority», dueMs, id)]", 'priority']],
  },
  {
    name: 'job-renewal-lost',
    what: 'a renewal does not extend the lease',
    scenario: 'embedded',
    edits: [['«store.renew(attempt, this.id, state)»', 'undefined']],
  },
  {
    name: 'job-occurrences-overlap',
    what: 'two occurrences of a repeating job are leased at once',
    scenario: 'embedded',
    edits: [['if («other !== undefined && isLeased(other, txn)») return undefined', 'false']],
  },
  {
    name: 'job-settings-ignored',
    what: "a consumer's settings override those of a job",
    scenario: 'embedded',
    edits: [['return «job[name] ?? this.policy[name]»', 'this.policy[name]']],
  },
  {
    name: 'job-retry-counts',
    what: 'a retry that should be free uses an attempt',
    scenario: 'embedded',
    edits: [['const attempts = «usesAttempt» ?', 'true']],
  },
  {
    name: 'job-rerun-dropped',
    what: 'a rerun replaces the value of a job that has started',
    scenario: 'embedded',
    edits: [['if («!wasDelivered(state)»)', 'true']],
  },
  {
    name: 'job-rerun-stranded',
    what: 'a rerun does not get the key of the job before it',
    scenario: 'embedded',
    edits: [['if («rerun !== undefined») this.#promote', 'false']],
  },
  {
    name: 'job-limit-forgotten',
    what: 'the starts of a queue are not recorded',
    scenario: 'embedded',
    edits: [['if («this.#queue.hasStarted»)', 'false']],
  },
  {
    name: 'job-group-unlimited',
    what: 'a job of a limited group starts',
    scenario: 'embedded',
    edits: [['if («group.window.free > 0» && (group.parked', 'true']],
  },
  {
    name: 'job-gate-shut',
    what: 'a changed rate limit does not open the gates',
    scenario: 'embedded',
    edits: [['if («version < this.#limits.version»)', 'false']],
  },
  // Locks
  {
    name: 'lock-unfenced',
    what: 'a transaction that has checked a lock does not conflict with a change of its owner',
    scenario: 'embedded',
    edits: [['«await attempt.source.lockKeys([this.#held.fence])»', 'undefined']],
  },
  {
    name: 'lock-acquired-unfenced',
    what: 'an acquisition does not write the fence',
    scenario: 'embedded',
    edits: [['«await attempt.source.delete(fence)»;\n    const lock', 'undefined']],
  },
  {
    name: 'lock-released-unfenced',
    what: 'a release does not write the fence',
    scenario: 'embedded',
    edits: [['«await attempt.source.delete(fence)»;\n        attempt.afterCommit', 'undefined']],
  },
  {
    name: 'lock-any-token',
    what: 'a former owner can check, renew and release a lock',
    scenario: 'embedded',
    edits: [['&& «decodeValue(key, record) === token»', 'true']],
  },
  {
    name: 'lock-taken-twice',
    what: 'a lock is acquired during a lease',
    scenario: 'embedded',
    edits: [['position === 0 && «!isLive(old, attempt.nowMs)»', 'true']],
  },
  {
    name: 'lock-renewal-lost',
    what: 'a renewal does not extend the lease',
    scenario: 'embedded',
    edits: [
      [
        '«attempt.put(key, encodeValue(token), leaseEndMs(attempt, leaseMs), old)»;\n        attempt.afterCommit',
        'undefined',
      ],
    ],
  },
  {
    name: 'lock-queue-ignored',
    what: 'a later request overtakes the waiters',
    scenario: 'embedded',
    edits: [['if («position === 0» && !isLive', 'true']],
  },
  // Entries
  {
    name: 'insert-overwrites',
    what: 'insert replaces a value',
    scenario: 'embedded',
    edits: [["operation === 'insert' && «isLive(old, attempt.nowMs)»", 'false']],
  },
  {
    name: 'insert-sees-expired',
    what: 'insert fails on an expired entry',
    scenario: 'embedded',
    edits: [["operation === 'insert' && «isLive(old, attempt.nowMs)»", 'old !== undefined']],
  },
  {
    name: 'counter-never-expires',
    what: 'an increment continues an expired counter',
    scenario: 'embedded',
    edits: [['const exists = «isLive(old, attempt.nowMs)»', 'old !== undefined']],
  },
  {
    name: 'counter-ttl-renewed',
    what: 'an increment replaces the TTL',
    scenario: 'embedded',
    edits: [['record, «exists» ? expiryOf(old)', 'false']],
  },
  {
    name: 'for-update-ignored',
    what: 'a read for update does not conflict',
    scenario: 'embedded',
    edits: [['«await lock(reader, [storedKey])»', 'undefined']],
  },
  {
    name: 'sweeper-deletes-live',
    what: 'the sweeper deletes the entry that has replaced an expired one',
    scenario: 'embedded',
    edits: [['records[i] === undefined || «isLive(records[i], nowMs)»', 'false']],
  },
  // Serializable transactions
  {
    name: 'keys-not-validated',
    what: 'a change of a key that was read is ignored',
    scenario: 'embedded',
    edits: [['if («a === undefined || b === undefined ? a !== b : !equalBytes(a, b)»)', 'false']],
  },
  {
    name: 'phantoms-ignored',
    what: 'a key that appears at the end of a range is ignored',
    scenario: 'embedded',
    edits: [['if («a === undefined») return;\n      if (b === undefined', 'b === undefined']],
  },
  {
    name: 'queries-not-validated',
    what: 'a change of the result of a query is ignored',
    scenario: 'serializable',
    edits: [['return «again.count === count && again.value === value»;', 'true']],
  },
  {
    name: 'aggregates-not-validated',
    what: 'a change of an aggregate is ignored',
    scenario: 'serializable',
    edits: [
      [
        'return «again.size === result.size && result.entries().every(([name, value]) => again.get(name) === value)»;',
        'true',
      ],
    ],
  },
  {
    name: 'check-misses-commit-in-flight',
    what: 'a store that checks reads ignores the commits that it has not applied yet',
    scenario: 'serializable',
    edits: [['if («concurrency.lockCount === 0») return false;', 'true']],
  },
  {
    name: 'check-misses-locks',
    what: 'a store that checks reads ignores the locks of other transactions',
    scenario: 'serializable',
    edits: [['const lock = «record && decodeLock(record)»;', 'undefined']],
  },
  // Write conflicts and atomic commits
  {
    name: 'large-conflict-ignored',
    what: 'a large transaction ignores write conflicts',
    scenario: 'embedded',
    edits: [
      [
        'if («!pessimistic && commitTs > startTs»)',
        '!pessimistic && commitTs > startTs && (this.#props.generation > 0 || this.#props.txnSize < 16)',
      ],
    ],
  },
  {
    name: 'flush-conflict-ignored',
    what: 'a pipelined transaction ignores write conflicts',
    scenario: 'embedded',
    edits: [['skipConstraintCheck: «false»,\n    lockTtlMs: request.lockTtl,\n    txnSize: TXN_SIZE_UNKNOWN', 'true']],
  },
  {
    name: 'prewrite-skips-locked',
    what: 'a prewrite succeeds without the keys that another transaction has locked',
    scenario: 'embedded',
    edits: [['if («locked.length > 0») {\n      const response = failed', 'false']],
  },
  {
    name: 'insert-unchecked',
    what: 'a prewrite inserts an existing key',
    scenario: 'embedded',
    edits: [['if («!this.#mustNotExist») return version;', 'true']],
  },
  {
    name: 'lost-lock-amended',
    what: 'a lost pessimistic lock is replaced although the key has changed',
    scenario: 'counters',
    edits: [['if («newest.commitTs >= this.#props.startTs»)', 'false']],
  },
  {
    name: 'lock-ignores-newer',
    what: 'a pessimistic lock ignores a commit after its timestamp',
    scenario: 'counters',
    edits: [['const conflicts = «newest.commitTs > forUpdateTs»', 'false']],
  },
  {
    name: 'lock-after-rollback',
    what: 'a transaction that was rolled back can lock a key',
    scenario: 'lists',
    edits: [['const rolledBack = «this.#checkRolledBack(newest)»', 'undefined']],
  },
  {
    name: 'commit-below-push',
    what: 'a commit ignores that a reader has pushed its timestamp',
    scenario: 'lists',
    edits: [['if («commitTs < lock.minCommitTs») {', 'false']],
  },
  {
    name: 'commit-after-rollback',
    what: 'the commit of a transaction that was rolled back succeeds',
    scenario: 'coordinators',
    edits: [
      [
        "if («record.kind === 'single' && record.write.kind !== 'rollback'») return undefined;",
        "record.kind === 'single'",
      ],
    ],
  },
  {
    name: 'async-primary-expires',
    what: 'the primary of an async commit is rolled back when it expires',
    scenario: 'coordinators',
    edits: [['if («lock.useAsyncCommit && !request.forceSyncCommit»)', 'false']],
  },
  {
    name: 'secondary-not-fenced',
    what: 'a missing secondary of an async commit can still be prewritten',
    scenario: 'coordinators',
    edits: [['if («status === undefined») writeProtectedRollback', 'false']],
  },
  {
    name: 'async-partial-commit',
    what: 'an async commit with a missing secondary is committed',
    scenario: 'coordinators',
    edits: [['this.#remember(primary, «missing» ?', 'false']],
  },
  {
    name: 'async-low-timestamp',
    what: 'an abandoned async commit gets the timestamp of its primary',
    scenario: 'coordinators',
    edits: [
      ['if («minCommitTs > commitTs») commitTs = minCommitTs;\n      }\n    }\n    return this.#remember', 'false'],
    ],
  },
  {
    name: 'live-lock-expires',
    what: 'the lock of a live transaction counts as expired',
    scenario: 'handover',
    edits: [
      [
        'return «physicalMsOf(lock.startTs) + lock.ttlMs < physicalMsOf(currentTs)»;\n}\n\nfunction statusOfLock',
        'true',
      ],
    ],
  },
  // Snapshot reads
  {
    name: 'later-commit-read',
    what: 'a reader takes the value of a lock that was committed after its snapshot',
    scenario: 'coordinators',
    edits: [['status.commitTs > 0n && «status.commitTs <= readTs»', 'true']],
  },
  {
    name: 'scan-misses-prewrite',
    what: 'a scan ignores the locks of prewrites in flight',
    scenario: 'lists',
    edits: [['const failure = «env.concurrency.checkRange(lower, upper, view)»;\n  return', 'undefined']],
  },
  {
    name: 'batch-not-announced',
    what: 'scans and batch reads do not raise the maximum read timestamp',
    scenario: 'lists',
    edits: [['«env.concurrency.updateMaxTs(view.ts)»;\n  return view.isolation', 'undefined']],
  },
  {
    name: 'follower-not-announced',
    what: "a follower read does not raise the leader's maximum read timestamp",
    scenario: 'lists',
    edits: [['«concurrency.updateMaxTs(startTs)»;\n    const view = readViewOf(undefined', 'undefined']],
  },
  {
    name: 'shared-check-oldest',
    what: 'a shared ReadIndex has the lowest timestamp of its reads',
    scenario: 'lists',
    edits: [['if («startTs > this.startTs») this.startTs', 'this.reads.length === 1 || startTs < this.startTs']],
  },
  {
    name: 'shared-lock-ignored',
    what: 'only the first read of a shared ReadIndex learns of a lock',
    scenario: 'lists',
    edits: [['if («round.checked.length > 1»)', 'false']],
  },
  {
    name: 'stale-read-early',
    what: 'a replica serves a stale read above its safe timestamp',
    scenario: 'bank',
    edits: [['if («readTs <= safe») return kv.readLocal', 'true']],
  },
  {
    name: 'read-rejected',
    what: 'a store rejects a follower read for no reason',
    scenario: 'bank',
    edits: [
      [
        'const error = «this.#rejectionOf(request.version, request.key)»;',
        "request.context?.replicaRead ? abort('no reason') : this.#rejectionOf(request.version, request.key)",
      ],
    ],
  },
  {
    name: 'collected-read',
    what: 'a read below the GC safe point is served',
    scenario: 'collector',
    edits: [
      ['return «ts < threshold» ? ', 'false'],
      ['«this.#options.gcThreshold.hasPassed(ts)») return undefined;\n    const grant', 'false'],
    ],
  },
  // Region changes
  {
    name: 'ingestion-any-epoch',
    what: 'an ingestion is applied after its region has been split',
    scenario: 'compactions',
    edits: [
      [
        'if («sent?.version !== version(region)») return epochNotMatch(sent, region, [region]);\n  if (inFlashback',
        'false',
      ],
      ['const error = «tableFlaw(ingestSst.sst, region)»', 'undefined'],
    ],
  },
  {
    name: 'ingestion-old-epoch',
    what: 'a file is ingested although the epoch has changed since its proposal',
    scenario: 'mix',
    edits: [['if («!sameEpoch(meta.regionEpoch, region.regionEpoch)») return epochNotMatch(meta', 'false']],
  },
  {
    name: 'read-before-apply',
    what: 'a lease read that waits for apply is released too early',
    scenario: 'mix',
    edits: [['const index = «this.#raft.committed»;\n    const last = this.#behind', 'this.#raft.committed - 1']],
  },
  {
    name: 'read-any-epoch',
    what: 'a read that has waited is served although its region has changed',
    scenario: 'mix',
    edits: [
      [
        'const error = «this.#checkRead(context, peer, readTs)»;\n    if (error !== undefined) return { kind',
        'peer === undefined ? regionNotFound(context.regionId) : undefined',
      ],
    ],
  },
  {
    name: 'write-any-epoch',
    what: 'a write is applied although its region has been split since the proposal',
    scenario: 'mix',
    edits: [['|| «!headerFits(reader, region)») return false', '(headerFits(reader, region), false)']],
  },
  {
    name: 'request-any-epoch',
    what: 'a request with an outdated epoch is accepted',
    scenario: 'mix',
    edits: [
      [
        'const error = «checkContext(context, this.#store.storeId, peer, isRead)»',
        'checkContext({ ...context, regionEpoch: peer?.region.regionEpoch }, this.#store.storeId, peer, isRead)',
      ],
    ],
  },
  // Raft
  {
    name: 'vote-for-stale-log',
    what: 'a candidate gets a vote although its log lacks entries',
    scenario: 'mix',
    edits: [['coversLoss && «core.log.isUpToDate(request.index, request.logTerm)»', 'true']],
  },
  {
    name: 'vote-twice',
    what: 'a peer votes for two candidates in one term',
    scenario: 'mix',
    edits: [['const free = «core.vote === NONE» &&', 'true']],
  },
  {
    name: 'append-any-term',
    what: 'a follower appends after an entry of another term',
    scenario: 'mix',
    edits: [['if («!this.matches(prevIndex, prevTerm)») return -1', 'prevIndex > this.lastIndex']],
  },
  {
    name: 'commit-unmatched',
    what: 'a heartbeat commits entries that the follower has not acknowledged',
    scenario: 'mix',
    edits: [['message.commit = «Math.min(progress.match, core.log.committed)»', 'core.log.committed']],
  },
  {
    name: 'commit-earlier-term',
    what: 'a leader commits an entry of an earlier term by counting its replicas',
    scenario: 'mix',
    edits: [
      [
        '«this.log.tryCommit(Math.min(this.tracker.committedIndex(), ownIndex ?? this.log.lastIndex), this.term)»',
        '((index) => this.log.tryCommit(index, this.log.term(index)))(Math.min(this.tracker.committedIndex(), ownIndex ?? this.log.lastIndex))',
      ],
    ],
  },
  {
    name: 'joint-commit-incoming',
    what: 'a joint configuration commits without its outgoing voters',
    scenario: 'members',
    edits: [['«committedIndex(outgoing, acked)»', 'Infinity']],
  },
  {
    name: 'campaign-old-members',
    what: 'a peer campaigns before it has applied a committed membership change',
    scenario: 'members',
    edits: [['if («core.log.mayHoldConfChange(core.config.maxApplyingBytes)») {', 'false']],
  },
  {
    name: 'members-any-epoch',
    what: 'a membership change is applied although another has preceded it',
    scenario: 'seats',
    edits: [
      ['if («header?.regionEpoch?.confVer !== confVer(region)»)', 'false'],
      ["if («core.confChangePending») return 'conf-change-pending'", 'false'],
    ],
  },
  // PD
  {
    name: 'tso-window-unsaved',
    what: 'timestamps are granted from a window that was not persisted',
    scenario: 'pd-members',
    edits: [
      [
        '«this.#options.save(limitMs, (saved) => this.#saved(limitMs, saved))»',
        'this.#clock.setTimer(1, () => this.#saved(limitMs, true))',
      ],
    ],
  },
  {
    name: 'tso-without-lease',
    what: 'a leader grants timestamps after its lease has expired',
    scenario: 'pd-members',
    edits: [['&& «!this.#options.lease.isValidAt(nowMs)»', 'false']],
  },
  {
    name: 'id-window-reused',
    what: 'a new leader allocates IDs from the window of its predecessor',
    scenario: 'pd-members',
    edits: [['this.#last = «this.#end»;', 'Math.max(INITIAL_ID, this.#end - WINDOW / 2)']],
  },
  {
    name: 'report-any-epoch',
    what: 'a stale heartbeat or split report replaces a newer region',
    scenario: 'pd-members',
    edits: [
      ['if («epoch.version < known.version || epoch.confVer < known.confVer»)', 'false'],
      ['if («epoch.version < epochOf(other.meta).version»)', 'false'],
      ['&& «epochOf(known.meta).version >= epochOf(meta).version») continue', 'false'],
    ],
  },
  {
    name: 'barrier-ignored',
    what: 'the safe point passes a GC barrier',
    scenario: 'pd-members',
    edits: [['barriers: «this.#barriers(this.#barrierPrefix(scope))»', '[]']],
  },
  {
    name: 'barrier-too-late',
    what: 'a GC barrier is accepted below the safe point',
    scenario: 'pd-members',
    edits: [['if («ts < txnSafePoint») {', 'false']],
  },
  {
    name: 'etcd-compare-absent',
    what: 'a comparison of a value holds for a missing etcd key',
    scenario: 'pd-members',
    edits: [
      [
        'return «compare.target !== etcd.Compare_CompareTarget.VALUE» &&',
        '(compare.target === etcd.Compare_CompareTarget.VALUE ? ((compare = { ...compare, targetUnion: undefined }), true) : true)',
      ],
    ],
  },
  {
    name: 'etcd-renewal-lost',
    what: 'a renewal does not extend an etcd lease',
    scenario: 'pd-members',
    edits: [['deadline.expiresMs = «nowMs + deadline.ttlSeconds * 1000»', 'deadline.expiresMs']],
  },
  // Watches and change feeds
  {
    name: 'etcd-watch-skips',
    what: 'an etcd watch skips the revision after a full batch',
    scenario: 'pd-members',
    edits: [['revision = «kv.modRevision - 1»', 'kv.modRevision']],
  },
  {
    name: 'feed-locks-unscanned',
    what: 'a new feed resolves timestamps past the locks that its region already has',
    scenario: 'feeds',
    edits: [['of locks) «this.#locks.set(key, startTs)»', 'undefined']],
  },
  {
    name: 'feed-prewrite-unscanned',
    what: 'the initial scan omits the locks of deletions',
    scenario: 'feeds',
    edits: [
      ["if («lock.kind !== 'put' && lock.kind !== 'delete'») continue;\n      const lockKey", "lock.kind !== 'put'"],
    ],
  },
  {
    name: 'watch-early-commit-lost',
    what: 'a commit that arrives during the initial scan is dropped',
    scenario: 'feeds',
    edits: [['if («!this.initialized») this.#keep(row);\n      return;', 'false']],
  },
  {
    name: 'watch-keeps-unresolved',
    what: 'a watch keeps unresolved changes when it subscribes again, and delivers them twice',
    scenario: 'feeds',
    edits: [['this.#keepOnly(this.#changes.filter(({ commitTs }) => «commitTs <= this.resolvedTs»))', 'true']],
  },
  {
    name: 'watch-resume-repeats',
    what: 'a watch that resumes inside a transaction repeats its changes',
    scenario: 'feeds',
    edits: [['one.commitTs !== ts || «one.key > key»', 'true']],
  },
  {
    name: 'watch-token-skips',
    what: 'a token inside a transaction skips its remaining changes',
    scenario: 'feeds',
    edits: [['this.place = «{ ts: item.commitTs, key: item.key }»', '{ ts: item.commitTs }']],
  },
  // Tables
  {
    name: 'unique-unchecked',
    what: 'a row takes the unique entry of another row',
    scenario: 'tables',
    edits: [['if («!belongsToAnother(added)»)', 'true']],
  },
  {
    name: 'unique-unbuilt-unchecked',
    what: 'a unique constraint is not enforced until its index is complete',
    scenario: 'tables',
    edits: [['if («taken.size === 0») return;\n  const entryKeys', 'true']],
  },
  {
    name: 'index-entry-left',
    what: 'an update leaves the old index entry',
    scenario: 'tables',
    edits: [
      [
        'if (removed !== undefined && «!belongsToAnother(removed)»)',
        'after === undefined && !belongsToAnother(removed)',
      ],
    ],
  },
  {
    name: 'index-entry-unchanged',
    what: 'a pessimistic update does not write an unchanged index entry',
    scenario: 'tables',
    edits: [["index.state !== 'public' || «state.isPessimistic»;", 'false']],
  },
  {
    name: 'schema-lease-ignored',
    what: 'a transaction commits although an index has changed its state since its writes',
    scenario: 'tables',
    edits: [['if («known.layout === layout || writesAlike(known.layout, layout)»)', 'true']],
  },
  {
    name: 'index-read-early',
    what: 'a snapshot from before the end of a backfill reads the index',
    scenario: 'tables',
    edits: [['return «this.covers(layout, snapshot)» || layout.publicIndexes', 'true']],
  },
  {
    name: 'constraint-reads-unvalidated',
    what: 'under snapshot isolation, the commit does not validate the lookups of constraints',
    scenario: 'constraints',
    edits: [['const reads = («this.#validated ??= new ReadSet()»);', 'this.#validated ?? new ReadSet()']],
  },
  {
    name: 'parent-deleted-unnoticed',
    what: 'a child commits although its parent was deleted after the lookup',
    scenario: 'constraints',
    edits: [['every((exists, i) => «exists === again[i]»)', 'true']],
  },
  {
    name: 'overlap-unnoticed',
    what: 'a row commits although an overlapping one was written after the search',
    scenario: 'constraints',
    edits: [['return «(other === undefined) === isFree»;', 'true']],
  },
  {
    name: 'constraint-ready-early',
    what: 'the rows are verified before all writers enforce a new constraint',
    scenario: 'constraints',
    edits: [
      [
        'await «awaitLeasesOf(client, context, [table.name, ...parentNames({ ...table, constraints: pending })])»;',
        'undefined',
      ],
    ],
  },
  // Migrations
  {
    name: 'migration-unfenced',
    what: 'a runner continues after another has taken over',
    scenario: 'migrations',
    edits: [['if («record.version !== seen.version») throw new Superseded', 'false']],
  },
  {
    name: 'migration-step-repeated',
    what: 'a resumed migration repeats its completed steps',
    scenario: 'migrations',
    edits: [["if («this.#replay.match(identity) === 'completed'»)", '(this.#replay.match(identity), false)']],
  },
  {
    name: 'migration-entry-repeated',
    what: 'a batch begins with the last entry of the previous one',
    scenario: 'migrations',
    edits: [['next = «successor(pair.key)»;\n    if (skips', 'count === 0 ? successor(pair.key) : pair.key']],
  },
  {
    name: 'migration-ends-early',
    what: 'a batch that has run out of time ends its step',
    scenario: 'migrations',
    edits: [['«count === pairs.length && count < limit» &&', 'count < limit']],
  },
  {
    name: 'migration-copy-unchecked',
    what: 'a step that copies an entry misses a concurrent change of it',
    scenario: 'migrations',
    edits: [
      [
        'for await (const pair of «txn».scan({ start: keyOf(first), end, limit }))',
        'txn.readView(walk.range).snapshot.recordedBy(undefined)',
      ],
    ],
  },
  {
    name: 'migration-insert-missed',
    what: 'a rewrite misses the rows that are inserted during it',
    scenario: 'migrations',
    edits: [['if («tracking !== undefined» && after !== undefined', 'false']],
  },
  // The engine
  {
    name: 'compactions-share-range',
    what: 'two compactions of overlapping key ranges run concurrently',
    scenario: 'mix',
    edits: [['|| «filesOverlap(rangeOf(a), rangeOf(b))»;', 'false']],
  },
  {
    name: 'compactions-share-level',
    what: 'a compaction takes its files from the output level of a running one',
    scenario: 'mix',
    edits: [['«a.level > b.outputLevel» || b.level', 'a.level >= b.outputLevel']],
  },
  {
    name: 'blob-deleted-early',
    what: 'a collected blob file is deleted although a snapshot reads it',
    scenario: 'mix',
    edits: [
      [
        'if (liveBytes === 0) «blobs.delete(number)»;',
        '(this.#onObsolete(blobs.get(number).file), blobs.delete(number))',
      ],
    ],
  },
  // GC thresholds and holds
  {
    name: 'threshold-not-adopted',
    what: 'a store receives collected data without the GC threshold of its sender',
    scenario: 'application',
    edits: [['«this.threshold.raise(stated)»;', 'undefined']],
  },
  {
    name: 'threshold-not-sent',
    what: 'a raft stream states the GC threshold only once',
    scenario: 'application',
    edits: [['const isStated = «this.#stated.get(stream) === gcThreshold»;', 'this.#stated.has(stream)']],
  },
  {
    name: 'hold-not-renewed',
    what: 'the GC hold of long work expires with its TTL',
    scenario: 'embedded',
    edits: [['«this.#elapsedMs - last.atMs < RENEW_MS») return;', 'true']],
  },
  {
    name: 'hold-limit-in-seconds',
    what: "a client takes PD's limit of a GC hold for milliseconds",
    scenario: 'embedded',
    edits: [['this.#pdLimitMs = «1000 * limitSeconds» ||', 'limitSeconds']],
  },
  {
    name: 'hold-unlimited',
    what: 'work holds GC back beyond its limit',
    scenario: 'embedded',
    edits: [['group.count === 0 || «ageMs >= limitMs»)', 'false']],
  },
  // Idle databases
  {
    name: 'idle-without-alarm',
    what: 'an idle database does not wake up for its deadline',
    scenario: 'embedded',
    edits: [['if («leftMs < Infinity») this.#wakeAfter', 'false']],
  },
  {
    name: 'idle-consumer-no-deadline',
    what: 'a consumer does not tell an idle database when its next job is due',
    scenario: 'embedded',
    edits: [['return «(this.parts(key)[1] as number) - reader.nowMs»;', 'Infinity']],
  },
  {
    name: 'idle-sweep-no-deadline',
    what: 'an idle database does not wake up for expired entries and rows',
    scenario: 'embedded',
    edits: [['const dueMs = «await sweep.untilDueMs()»;', 'Infinity']],
  },
  // The order of calls
  {
    name: 'write-joins-query',
    what: 'a write that makes a row satisfy the condition of an earlier query does not wait for it',
    scenario: 'embedded',
    edits: [['({ before, after }) => «[before, after]»)', '[before]']],
  },
  {
    name: 'query-overtakes-write',
    what: 'a query does not wait for an earlier write that adds a row to its selection',
    scenario: 'embedded',
    edits: [['this.narrow(latch, () => «[...found, ...added]»);', 'found']],
  },
  {
    name: 'increment-misses-query',
    what: 'an increment counts as a write that cannot change what a query selects',
    scenario: 'embedded',
    edits: [
      [
        'isChanged ||= «values[place] !== undefined»;',
        'values[place] !== undefined && !(values[place] instanceof Increment)',
      ],
    ],
  },
  {
    name: 'write-overtakes-open-query',
    what: 'a write does not wait for an earlier query without a primary key that selects its row',
    scenario: 'embedded',
    edits: [['if («matches(query.parsed.terms, row)») found.add', 'false']],
  },
  // Raw keys and checksums
  {
    name: 'swap-overtakes-put',
    what: 'a compare-and-swap does not wait for the plain writes of its key that are in flight',
    scenario: 'mix',
    edits: [['if («this.#driver.inFlight.waitFor(this.keys, this.#resume)») return;', 'false']],
  },
  {
    name: 'swap-ignores-absence',
    what: 'a compare-and-swap succeeds if the key or the expected value is absent',
    scenario: 'mix',
    edits: [['? «seen === expected» : equalBytes(seen, expected)', 'true']],
  },
  {
    name: 'atomic-ignores-value',
    what: 'an atomic batch ignores a comparison with an existing value',
    scenario: 'cluster',
    edits: [['if («absent || !equalBytes(seen, value)»)', 'false']],
  },
  {
    name: 'block-unverified',
    what: 'a block is served although its checksum is wrong',
    scenario: 'corruption',
    edits: [
      [
        'if («(checksumOf(raw, 0, size, checksum) + placeOf(context, offset)) >>> 0 !== readU32(raw, size + 1)»)',
        'false',
      ],
    ],
  },
];
