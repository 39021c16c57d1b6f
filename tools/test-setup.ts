/** Loaded into the process of every test file, before the file itself. */
import asyncHooks from 'node:async_hooks';
import { isMainThread } from 'node:worker_threads';
import { enableInvariantChecks } from '@tessera/engine/invariants';

const GRACE_MS = 60_000;

enableInvariantChecks();

// No test, and no server that it starts, may ask a cloud's metadata service for credentials.
process.env['AWS_EC2_METADATA_DISABLED'] = 'true';
process.env['METADATA_SERVER_DETECTION'] = 'none';

if (isMainThread && process.env['NODE_TEST_CONTEXT'] !== undefined) {
  // node:test tracks every promise to find the test that an asynchronous call belongs to. Tests on virtual time await
  // millions of promises, and the tracking makes them several times slower. Without it, an unhandled rejection fails
  // the file instead of one test, and the callback of `describe` must not await before it declares its tests.
  const { createHook } = asyncHooks;
  asyncHooks.createHook = (options) => createHook({ ...options, trackPromises: false });
  const { after } = await import('node:test');

  // A connection that a failed test left open would otherwise block the whole run.
  after(() => {
    const fail = (): void => {
      const open = process.getActiveResourcesInfo().join(', ');
      console.error(`the tests of this file have finished, but these resources keep its process alive: ${open}`);
      process.exit(1);
    };
    setTimeout(fail, GRACE_MS).unref();
  });
}
