/** Checks that PD has one leader per term, and that no member issues operators while another may be the leader. */
import type { PdObserver } from '@tessera/pd';
import { CheckFailure } from '../checks/check-failure.ts';
import type { Trace } from '../runner/trace.ts';

export class LeaderChecks {
  readonly #trace: Trace;
  /** Failures are reported through this callback, because an exception would look like a fault of PD. */
  readonly #failed: (failure: CheckFailure) => void;
  #newest = { term: 0, member: 0 };

  constructor(trace: Trace, failed: (failure: CheckFailure) => void) {
    this.#trace = trace;
    this.#failed = failed;
  }

  /** The latest term that has had a leader. */
  get term(): number {
    return this.#newest.term;
  }

  observer(member: number): PdObserver {
    return {
      leads: (term) => {
        const { term: before, member: other } = this.#newest;
        this.#trace.note(`PD ${member} leads in term ${term}`);
        if (term === before && member !== other) {
          this.#failed(new CheckFailure('PD leaders', `${other} and ${member} both lead in term ${term}`));
        }
        if (term > before) this.#newest = { term, member };
      },
      ordered: (term, storeId) => {
        if (term >= this.#newest.term) return;
        const text = `PD ${member} orders store ${storeId} in term ${term}, while ${this.#newest.member} leads in ${this.#newest.term}`;
        this.#failed(new CheckFailure('old leader', text));
      },
    };
  }
}
