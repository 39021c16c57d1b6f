/**
 * Checks the option objects of public methods, which JavaScript callers can fill with anything. An unknown option is
 * an error if ignoring it would give a wrong result, such as a key that never expires or a scan of every key. Any
 * other unknown option gets one warning, so that applications that pass one keep running.
 */
import { nearestKey } from '@tessera/base';
import { warnProgram } from '@tessera/env/node';
import { InvalidArgumentError } from './errors.ts';

/** Bounds the memory and the output if an application passes data as options. */
const WARNINGS_MAX = 100;
const warned = new Set<string>();

/** Maps each option that must not be ignored to advice on what to write instead. */
type Advice = Readonly<Record<string, string>>;

export class OptionCheck<O> {
  readonly #known: ReadonlySet<string>;
  readonly #rejected: ReadonlyMap<string, string>;

  /** `known` must list every option of `O`, which the compiler verifies. */
  constructor(known: Readonly<Record<keyof O & string, true>>, rejected: Advice = {}) {
    this.#known = new Set(Object.keys(known));
    this.#rejected = new Map(Object.entries(rejected).map(([name, advice]) => [normalized(name), advice]));
  }

  /** HOT: it allocates nothing for valid options. `method` names the call in messages. */
  check(method: string, options: O): void {
    if (typeof options !== 'object') {
      // A method that is passed to `Array.map` receives the index in this position, which is harmless for reads.
      if (this.#rejected.size === 0) return;
      throw new InvalidArgumentError(`${method}: expected an object with options, not ${String(options)}`);
    }
    if (ArrayBuffer.isView(options))
      throw new InvalidArgumentError(`${method}: expected an object with options, not bytes`);
    for (const name in options) {
      if (!this.#known.has(name) && options[name] !== undefined) this.#unknown(method, name, options[name]);
    }
  }

  #unknown(method: string, name: string, value: unknown): void {
    // Ignoring `offset: 0` or `desc: false` does not change the result.
    const advice = value ? this.#rejected.get(normalized(name)) : undefined;
    if (advice !== undefined) throw new InvalidArgumentError(`${method}: there is no option "${name}"; ${advice}`);
    const id = `${method} ${name}`;
    if (warned.has(id) || warned.size >= WARNINGS_MAX) return;
    warned.add(id);
    const nearest = nearestKey(name, this.#known);
    const hint =
      nearest === undefined ? `the options are ${[...this.#known].join(', ')}` : `did you mean "${nearest}"?`;
    warnProgram(`${method}: the unknown option "${name}" is ignored; ${hint}`);
  }
}

/** The same advice for several names, which are separated by spaces. */
export function advise(names: string, advice: string): Advice {
  return Object.fromEntries(names.split(' ').map((name) => [name, advice]));
}

/** Throws unless `value` is undefined or one of `choices`. */
export function checkChoice(option: string, value: unknown, choices: readonly string[]): void {
  if (value === undefined || choices.includes(value as string)) return;
  throw new InvalidArgumentError(`${option} must be one of ${choices.join(', ')}, not "${String(value)}"`);
}

function normalized(name: string): string {
  return name.toLowerCase().replace(/[-_]/g, '');
}
