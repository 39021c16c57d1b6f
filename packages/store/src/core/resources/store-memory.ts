/** The memory budget of a store, and the share of each kind of work in it. */
import { type Env, MemoryBudget, type MemoryShare } from '@tessera/env';
import { type ServerMemory, serverMemory, type WriteMemory } from '@tessera/grpc';
import { type RaftMemory, raftMemory } from '@tessera/raftstore';
import { MIB } from '../../config/item-kinds.ts';
import type { ConfigKey } from '../../config/items.ts';
import type { OnlineConfig } from '../../config/online-config.ts';
import { budgetBytesOf, type MemoryPlan, PENDING_GROWTH } from './memory-plan.ts';

/** The quota of the coprocessor if there is no memory limit. */
const COPROCESSOR_BYTES_MAX = 512 * MIB;
/** Pending writes leave this part of a guest's headroom to the work that completes them. */
const DRAIN_SHARE = 1 / 2;
/** Writes reuse a sample of the resident memory for this long. It takes 15 us, and they need it for every 8 KiB. */
const RESIDENT_SAMPLE_MS = 2;

export interface StoreMemory {
  readonly budget: MemoryBudget;
  readonly grpc: ServerMemory;
  readonly raft: RaftMemory;
  /** The messages that other stores have not taken yet. */
  readonly raftMessages: MemoryShare;
  readonly engine: Readonly<Record<'memtables' | 'blockReads' | 'compactions', MemoryShare>>;
  readonly coprocessor: MemoryShare;
  /** In-memory pessimistic locks. */
  readonly locks: MemoryShare;
  /** The reader threads with their block caches. */
  readonly readers: MemoryShare;
  /** The regions that are being backed up, and the files that are being downloaded or uploaded. */
  readonly jobs: MemoryShare;
  /** What change feeds and the log backup keep for their regions. Unread events are responses. */
  readonly changes: MemoryShare;
  /** The writes that the client of an embedded database has not completed. */
  readonly writes: WriteMemory;
  /** Returns a size setting if the operator has set it. Its default is reduced to `part` of the budget. */
  sizeWithin(key: SizeKey, part: number): number;
}

type SizeKey = ConfigKey & ('cdc.sink-memory-quota' | 'log-backup.file-size-limit' | 'backup.sst-max-size');

/** Without a plan, only the caps that the configuration sets limit the shares. */
export function openStoreMemory(env: Env, plan: MemoryPlan | undefined, online: OnlineConfig): StoreMemory {
  const budget = new MemoryBudget(env, plan && budgetBytesOf(plan));
  const { limitBytes } = budget;
  const config = online.current;
  const grpc = serverMemory(budget, config['server.grpc-memory-pool-quota']);
  const windowKey = 'server.grpc-stream-initial-window-size';
  const coprocessorBytes = plan === undefined ? COPROCESSOR_BYTES_MAX : plan.limitBytes / 8;
  return {
    budget,
    grpc: config.configuredKeys.includes(windowKey) ? { ...grpc, initialWindowBytes: config[windowKey] } : grpc,
    raft: raftMemory(budget),
    raftMessages: budget.share('raft messages', { isLasting: true }),
    engine: {
      // The floor is for the active memtable and one that is being flushed. Snapshots keep flushed ones alive.
      memtables: budget.share('memtables', {
        floorBytes: Math.min(2 * config['rocksdb.defaultcf.write-buffer-size'], limitBytes / 4),
        isLasting: true,
      }),
      blockReads: budget.share('block reads', {
        floorBytes: Math.min(limitBytes / 64, 16 * MIB),
        capBytes: () => limitBytes / 8,
        isUrgent: true,
      }),
      // Compactions never wait, so they take smaller steps while memory is withheld.
      compactions: budget.share('compactions', {
        capBytes: () => Math.max(limitBytes / 8, Math.min(limitBytes / 4, budget.availableBytes)),
        isLasting: true,
      }),
    },
    coprocessor: budget.share('coprocessor', {
      floorBytes: Math.min(limitBytes / 32, 64 * MIB),
      capBytes: () => online.current['server.end-point-memory-quota'] || coprocessorBytes,
      // It is rejected instead of queued, so a queue that is never empty would starve it.
      isUrgent: true,
    }),
    locks: budget.share('pessimistic locks', { capBytes: () => limitBytes / 8, isLasting: true }),
    readers: budget.share('reader threads', {
      capBytes: () => Math.min(limitBytes / 4, budget.availableBytes / 2),
      isLasting: true,
    }),
    // A job reserves again for each of thousands of regions, and would wait behind all clients every time.
    jobs: budget.share('backups and imports', { capBytes: () => limitBytes / 3, isLasting: true, isUrgent: true }),
    changes: budget.share('change feeds and log backup', { isLasting: true }),
    writes: writeMemory(env, plan, budget),
    sizeWithin: (key, part) => {
      const { current } = online;
      return current.configuredKeys.includes(key)
        ? current[key]
        : Math.min(current[key], Math.floor(limitBytes * part));
    },
  };
}

/** Both shares wait for the memory of requests, which is granted one request at a time when nothing else is free. */
function writeMemory({ clock, memory }: Env, plan: MemoryPlan | undefined, budget: MemoryBudget): WriteMemory {
  const open = (name: string, part: number): MemoryShare => {
    // The memory of the application is withheld from the budget. However much that is, writes keep a part of their shares.
    const budgetedBytes = (): number => Math.max(budget.availableBytes, budget.commonBytes / 4) * part;
    if (memory === undefined || plan?.isGuest !== true) {
      return budget.share(name, { capBytes: budgetedBytes, isLasting: true });
    }
    const fullBytes = plan.processBytes - (plan.processBytes - plan.highWaterBytes) * DRAIN_SHARE;
    let [residentBytes, sampledMs] = [0, Number.NEGATIVE_INFINITY];
    const capBytes = (): number => {
      const nowMs = clock.monotonicMs();
      if (nowMs - sampledMs >= RESIDENT_SAMPLE_MS) [residentBytes, sampledMs] = [memory.usedBytes(), nowMs];
      return Math.max(budgetedBytes(), (fullBytes - residentBytes) / PENDING_GROWTH);
    };
    return budget.share(name, { capBytes, isLasting: true, isExternal: true });
  };
  return { arguments: open('pending writes', 3 / 4), transactions: open('transactions', 1 / 4) };
}
