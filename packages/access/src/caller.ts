/** Somebody who asks, as long as a server knows it: one object for each token or certificate, changed in place when its user changes. */
import { type Decision, decide, type Grant, isRestricted, type Rule, type Who } from './decision.ts';

export class Caller implements Who {
  readonly name: string;
  readonly isCluster: boolean;
  /** False: the token or the user was removed. */
  isCurrent = true;
  #grants: readonly Grant[];
  #isRestricted: boolean;
  /** Without keys, by method or route. */
  readonly #decisions = new Map<string, Decision>();

  constructor(name: string, grants: readonly Grant[], isCluster = false) {
    this.name = name;
    this.#grants = grants;
    this.isCluster = isCluster;
    this.#isRestricted = isRestricted(this);
  }

  /** Whether there are keys that the caller may not write. Only such callers are screened. */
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

  /** HOT: asked for each request of a server with users. */
  decide(what: string, rules: ReadonlyMap<string, Rule>): Decision {
    let known = this.#decisions.get(what);
    if (known === undefined) {
      const rule = rules.get(what);
      known = decide(this, what, rule);
      // Names without a rule come from clients, and are without number.
      if (rule !== undefined) this.#decisions.set(what, known);
    }
    return known;
  }
}
