/**
 * Makes the product's thresholds variable. A module declares one with a comment that lists the values that a seed may
 * draw instead, so production code has only the constant:
 *
 *   const STEP_KEYS = 64; // DRAWN: 1, 3
 *
 * This file must be evaluated before the product is loaded, and so imports none of it. Positions in the sources do not
 * change, which keeps stack traces and coverage valid.
 */
import { registerHooks } from 'node:module';

interface Threshold {
  /** The path below `packages`, and the name of the constant. */
  readonly name: string;
  readonly values: readonly number[];
}

/** Returns undefined for a threshold that keeps its value. */
type Choice = (threshold: Threshold) => number | undefined;

const MARK = '// DRAWN';
const DECLARATION = /^((?:export )?)const ((\w+).*; \/\/ DRAWN: ([\d_., ]+))$/gm;
const REGISTER = 'tessera.sim.registerThreshold';

const setters = new Map<Threshold, (value: number | undefined) => void>();
let choose: Choice = () => undefined;

/** Applies `choice` to all thresholds, including those of modules that are loaded later, until the result is disposed. */
export function useThresholds(choice: Choice): Disposable {
  if (setters.size === 0) throw new Error('the product was loaded before thresholds.ts; use "npm run sim"');
  const apply = (next: Choice): void => {
    choose = next;
    for (const [threshold, set] of setters) set(next(threshold));
  };
  apply(choice);
  return { [Symbol.dispose]: () => apply(() => undefined) };
}

function register(threshold: Threshold, usual: number, set: (value: number) => void): void {
  setters.set(threshold, (value) => set(value ?? usual));
  set(choose(threshold) ?? usual);
}

function withVariableThresholds(path: string, source: string): string {
  const calls: string[] = [];
  const changed = source.replace(DECLARATION, (_, exported: string, rest: string, name: string, values: string) => {
    const threshold = `{ name: '${path} ${name}', values: [${values}] }`;
    calls.push(`Reflect[Symbol.for('${REGISTER}')](${threshold}, ${name}, (value) => { ${name} = value; });`);
    return `${exported}let   ${rest}`;
  });
  if (calls.length !== source.split(MARK).length - 1)
    throw new Error(`${path}: "${MARK}:" must follow a top-level constant on one line, and list numbers`);
  return changed + calls.join('');
}

Object.assign(Reflect, { [Symbol.for(REGISTER)]: register });
registerHooks({
  load(url, context, next) {
    const loaded = next(url, context);
    const path = /\/packages\/([\w-]+\/src\/.*\.ts)$/.exec(url)?.[1];
    const source = path === undefined ? '' : String(loaded.source);
    if (path === undefined || !source.includes(MARK)) return loaded;
    return { ...loaded, source: withVariableThresholds(path, source) };
  },
});
