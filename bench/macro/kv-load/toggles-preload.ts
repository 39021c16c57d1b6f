/** Preloads `toggles.ts` in a store's main thread only. Worker threads start as usual. */
import { isMainThread } from 'node:worker_threads';

if (isMainThread) await import('./toggles.ts');
