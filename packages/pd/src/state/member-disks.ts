/** The state of this member's disk, and what the other members have announced about theirs. */
import type { DiskHealth } from '@tessera/env';

export interface MemberDisk {
  readonly delayMs: number;
  readonly isStalled: boolean;
  /** Names the directory and its condition. Empty if the disk is healthy. */
  readonly problem: string;
}

/** A member checks its disk with each message that it receives, and also at this interval. */
export const DISK_CHECK_MS = 1000;

export class MemberDisks {
  readonly health: DiskHealth;
  readonly #ownId: number;
  readonly #announced = new Map<number, MemberDisk | undefined>();

  constructor(ownId: number, health: DiskHealth) {
    this.#ownId = ownId;
    this.health = health;
  }

  get own(): MemberDisk {
    const { delayMs, condition, problem = '' } = this.health;
    return { delayMs, isStalled: condition === 'stalled', problem };
  }

  /** Returns undefined for a member that has announced nothing. */
  of(raftId: number): MemberDisk | undefined {
    return raftId === this.#ownId ? this.own : this.#announced.get(raftId);
  }

  learn(raftId: number, disk: MemberDisk | undefined): void {
    this.#announced.set(raftId, disk);
  }

  /** Whether the member's disk is so much faster than this one's that it should lead instead. */
  isBetter(raftId: number): boolean {
    const disk = this.of(raftId);
    return raftId !== this.#ownId && disk?.isStalled !== true && this.health.isWorseThan(disk?.delayMs);
  }
}
