/**
 * V8 collects type feedback for each function in the source. In a loop that all SQL functions or all column types share,
 * every call is therefore megamorphic, and every double is boxed. A separately compiled copy sees only the types and callees
 * of one of them, so V8 inlines those and drops the branches that it never takes.
 */
let count = 0;

/**
 * Returns a function that returns the copy of `original` for a key. A copy is compiled in the global scope, so `original` must be
 * a function declaration that refers to nothing outside itself except `Math`. `tools/package/own-copies.ts` checks this in the
 * sources and in every build. To use a constant, repeat its value and let the compiler compare them: `1 satisfies typeof NULL`.
 */
export function ownCopies<F extends (...args: never[]) => unknown>(original: F): (key: unknown) => F {
  const copies = new Map<unknown, F>();
  return (key) => {
    if (!copies.has(key)) copies.set(key, compileAgain(original));
    return copies.get(key) as F;
  };
}

function compileAgain<F>(original: F): F {
  try {
    // The source contains nothing from a request. Without the number, V8 would share the feedback of equal sources.
    return new Function(`return ${original} // ${count++}`)();
  } catch {
    // The application has disabled code generation.
    return original;
  }
}
