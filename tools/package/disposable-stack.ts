/**
 * A polyfill for Node 22, which has `Symbol.asyncDispose` but not this class. esbuild injects it wherever it is used.
 */
const native = (globalThis as { AsyncDisposableStack?: typeof AsyncDisposableStack }).AsyncDisposableStack;
const chosen =
  native ?? (require('core-js-pure/actual/async-disposable-stack/index.js') as typeof AsyncDisposableStack);

export { chosen as AsyncDisposableStack };
