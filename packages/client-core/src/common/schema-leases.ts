/**
 * The leases that one client holds on table definitions. A schema change normally waits until the leases of all
 * clients have expired. The only client of an embedded database revokes its own instead, which takes no time. If the
 * database is shared, a migration has the other handles revoke theirs too.
 *
 * A new owner of an embedded database does not know the handles that have yet to attach to it, and may consider itself
 * the only client. Every handle therefore revokes its leases when its owner is gone, before it sends another request.
 */

/** A commit in flight that relies on a lease. */
export interface LeasedCommit {
  /** Makes requests that have not been sent yet, or are sent again, check the definition first. */
  revokeLimit(): void;
}

export class SchemaLeases {
  /** Whether no other client can hold a lease. The embedded database replaces this function. */
  isOnlyClient: () => boolean = () => false;
  /**
   * Resolves with true when all other clients have revoked their leases, and with false if they cannot be reached, as in
   * a cluster. It stays pending while one of them is paused. The embedded database replaces this function.
   */
  revokeOthers: () => Promise<boolean> = () => Promise.resolve(false);
  /** Identifies the run of migrations that this client is performing. See `first-writer.ts`. */
  migrationToken: string | undefined;
  #generation = 0;
  /** Each commit, with the callbacks that wait for its end. */
  readonly #commits = new Map<LeasedCommit, (() => void)[] | undefined>();

  /** A lease is valid only in the generation in which its definition was requested. */
  get generation(): number {
    return this.#generation;
  }

  begin(commit: LeasedCommit): void {
    this.#commits.set(commit, undefined);
  }

  end(commit: LeasedCommit): void {
    const waiters = this.#commits.get(commit);
    this.#commits.delete(commit);
    if (waiters !== undefined) for (const wake of waiters) wake();
  }

  /** Revokes all leases at once. Resolves when the commits that were in flight have ended. */
  async revoke(): Promise<void> {
    this.#generation++;
    const ends = Array.from(this.#commits, ([commit, waiters = []]) => {
      commit.revokeLimit();
      return new Promise<void>((resolve) => this.#commits.set(commit, [...waiters, resolve]));
    });
    await Promise.all(ends);
  }
}
