/**
 * V8 collects type feedback for each function in the source. In a function that all signatures share, every call is
 * therefore megamorphic, and every double is boxed. A separately compiled copy sees only the types and callees of one
 * signature, so V8 inlines those and drops the branches that it never takes.
 */
let copies = 0;

/** Compiles a function again from its source text. It must not refer to anything outside itself. */
export function ownCopy<F extends (...args: never[]) => unknown>(original: F): F {
  try {
    // The source contains nothing from a request. Without the number, V8 would share the feedback of equal sources.
    return new Function(`return ${original} // ${copies++}`)();
  } catch {
    // The application has disabled code generation.
    return original;
  }
}
