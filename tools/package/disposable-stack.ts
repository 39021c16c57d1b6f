/**
 * A polyfill for Node 22, which has `Symbol.asyncDispose` but not this class. esbuild injects it wherever it is used.
 */
// @ts-expect-error: the package has no declarations
import Polyfill from 'core-js-pure/actual/async-disposable-stack/index.js';

const native = (globalThis as { AsyncDisposableStack?: typeof AsyncDisposableStack }).AsyncDisposableStack;
const chosen = native ?? (Polyfill as typeof AsyncDisposableStack);

export { chosen as AsyncDisposableStack };
