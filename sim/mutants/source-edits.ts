/**
 * Removes guards from the product's sources as they are loaded (`guards.ts`). Each marked expression becomes a choice
 * between itself and its replacement, so that one process can run every mutant and the original.
 *
 * This file must be evaluated before the product is loaded, and so imports none of it.
 */
import { registerHooks } from 'node:module';
import { type Edit, GUARDS, originalOf } from './guards.ts';

const IS_REMOVED = 'tessera.sim.isGuardRemoved';

let removed: string | undefined;

/** Removes a guard until the returned function is called. */
export function removeGuard(name: string): () => void {
  if (!Reflect.has(Reflect, Symbol.for(IS_REMOVED))) throw new Error('the guards can be removed only with "--mutants"');
  removed = name;
  return () => {
    removed = undefined;
  };
}

/** Several guards can mark the same text, so all positions are found before the first change. */
function withRemovableGuards(source: string): string {
  const insertions: [at: number, text: string][] = [];
  const add = (name: string, edit: Edit): void => {
    const [marked, replacement] = edit;
    const at = source.indexOf(originalOf(edit));
    if (at < 0) return;
    insertions.push([
      at + marked.indexOf('«'),
      `(Reflect[Symbol.for('${IS_REMOVED}')]('${name}') ? (${replacement}) : (`,
    ]);
    insertions.push([at + marked.indexOf('»') - 1, '))']);
  };
  for (const { name, edits } of GUARDS) for (const edit of edits) add(name, edit);
  return insertions
    .sort(([a], [b]) => b - a)
    .reduce((all, [at, text]) => all.slice(0, at) + text + all.slice(at), source);
}

export function makeGuardsRemovable(): void {
  Object.assign(Reflect, { [Symbol.for(IS_REMOVED)]: (name: string) => name === removed });
  registerHooks({
    load(url, context, next) {
      const loaded = next(url, context);
      if (!/\/packages\/[\w-]+\/src\/.*\.ts$/.test(url)) return loaded;
      return { ...loaded, source: withRemovableGuards(String(loaded.source)) };
    },
  });
}
