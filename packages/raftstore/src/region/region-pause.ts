/**
 * Freezes regions while the volumes of all stores are snapshotted, so that the snapshots are mutually consistent
 * (`snapshot_backup.rs` in TiKV's raftstore). It blocks splits, merges, membership changes, leader transfers and SST
 * ingestion. It also blocks log compaction, because a replica may need the entries after the restore. Merges that have
 * started run to completion. The pause expires unless its lease is renewed.
 */
import { AdminCmdType } from '@tessera/proto/raft_cmdpb';
import type { RegionError } from '@tessera/storage';

type Command = AdminCmdType | 'tables';

/** The blocked commands, with TiKV's metric labels. */
const COMMANDS = new Map<Command, { readonly words: string; readonly label: string }>([
  [AdminCmdType.BatchSplit, { words: 'splits', label: 'BatchSplit' }],
  [AdminCmdType.PrepareMerge, { words: 'merges', label: 'PrepareMerge' }],
  [AdminCmdType.ChangePeerV2, { words: 'membership changes', label: 'ChangePeerV2' }],
  [AdminCmdType.TransferLeader, { words: 'leader transfers', label: 'TransferLeader' }],
  ['tables', { words: 'SST ingestions', label: 'Ingest' }],
]);

export class RegionPause {
  readonly #nowMs: () => number;
  #untilMs = 0;
  /** The number of rejected commands, by metric label. */
  readonly refused = new Map<string, number>();

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  get remainingMs(): number {
    return Math.max(0, this.#untilMs - this.#nowMs());
  }

  get active(): boolean {
    return this.#untilMs !== 0 && this.remainingMs > 0;
  }

  /** Extends the pause, but never shortens it. Returns whether it was already active. */
  extend(leaseMs: number): boolean {
    const was = this.active;
    this.#untilMs = Math.max(this.#untilMs, this.#nowMs() + leaseMs);
    return was;
  }

  /** Returns whether it was active. */
  end(): boolean {
    const was = this.active;
    this.#untilMs = 0;
    return was;
  }

  /** Returns the error for a blocked command, or undefined if the command may run. */
  refusal(command: Command): RegionError | undefined {
    const known = this.active ? COMMANDS.get(command) : undefined;
    if (known === undefined) return undefined;
    this.refused.set(known.label, (this.refused.get(known.label) ?? 0) + 1);
    const seconds = Math.ceil(this.remainingMs / 1000);
    // As with TiKV, `serverIsBusy` makes TiDB keep its uploaded files and BR retry its splits, and BR looks for the tag.
    const reason = `[Suspended] volumes are being snapshotted: ${known.words} are paused, retry after ${seconds} seconds`;
    return { message: reason, serverIsBusy: { reason, backoffMs: Math.ceil(this.remainingMs) } };
  }
}
