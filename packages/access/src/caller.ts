/** An authenticated caller. There is one object per token or certificate, updated in place when its user changes. */
import { type Decision, decide, type Grant, isRestricted, type Rule, type Who } from './decision.ts';

export class Caller implements Who {
  readonly name: string;
  readonly isCluster: boolean;
  /** False once the token or the user has been removed. */
  isCurrent = true;
  #grants: readonly Grant[];
  #isRestricted: boolean;
  /** Cached key-independent decisions, by method or route. */
  readonly #decisions = new Map<string, Decision>();

  constructor(name: string, grants: readonly Grant[], isCluster = false) {
    this.name = name;
    this.#grants = grants;
    this.isCluster = isCluster;
    this.#isRestricted = isRestricted(this);
  }

  /** Whether there are keys that the caller may not write. */
  get isRestricted(): boolean {
    return this.#isRestricted;
  }

  get grants(): readonly Grant[] {
    return this.#grants;
  }

  set grants(grants: readonly Grant[]) {
    this.#grants = grants;
    this.#isRestricted = isRestricted(this);
    this.#decisions.clear();
  }

  /** HOT: called for every request when users are enabled. */
  decide(what: string, rules: ReadonlyMap<string, Rule>): Decision {
    let known = this.#decisions.get(what);
    if (known === undefined) {
      const rule = rules.get(what);
      known = decide(this, what, rule);
      // Clients can send arbitrarily many names that have no rule, so those decisions are not cached.
      if (rule !== undefined) this.#decisions.set(what, known);
    }
    return known;
  }
}
