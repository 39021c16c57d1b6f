// The fallback for Node.js 22 is compared with the class of the running Node.js.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { FallbackStack } from './disposable-stack.ts';

const ACTIONS = ['defer', 'adopt', 'fail', 'use', 'use sync', 'use nothing', 'move', 'dispose'] as const;

function describe(error: unknown): unknown {
  if (!(error instanceof Error)) return error;
  const { error: later, suppressed } = error as SuppressedError;
  return [error.name, describe(later), describe(suppressed)];
}

async function traceOf(first: AsyncDisposableStack, actions: readonly (typeof ACTIONS)[number][]): Promise<unknown[]> {
  const trace: unknown[] = [];
  let stack = first;
  for (const [i, action] of [...actions, 'dispose'].entries()) {
    const step = async () => {
      trace.push(`start ${i}`);
      await new Promise(setImmediate);
      trace.push(`end ${i}`);
    };
    try {
      if (action === 'defer') stack.defer(step);
      else if (action === 'adopt') trace.push(stack.adopt(i, (value) => void trace.push(-value)));
      else if (action === 'fail') stack.defer(() => Promise.reject(i));
      else if (action === 'use') stack.use({ [Symbol.asyncDispose]: step });
      else if (action === 'use sync') stack.use({ [Symbol.dispose]: () => void trace.push(i) });
      else if (action === 'use nothing') stack.use(undefined);
      else if (action === 'move') stack = stack.move();
      else await stack[Symbol.asyncDispose]();
    } catch (error) {
      trace.push(describe(error));
    }
    trace.push(first.disposed, stack.disposed);
  }
  return trace;
}

test('the fallback of AsyncDisposableStack behaves as the standard class', async () => {
  await fc.assert(
    fc.asyncProperty(fc.array(fc.constantFrom(...ACTIONS)), async (actions) => {
      const fallback = new FallbackStack() as unknown as AsyncDisposableStack;
      assert.deepEqual(await traceOf(fallback, actions), await traceOf(new AsyncDisposableStack(), actions));
    }),
    { seed: 1, numRuns: 300 },
  );
});

test('the fallback of AsyncDisposableStack has every member of the standard class', () => {
  const membersOf = (prototype: object) => Object.getOwnPropertyNames(prototype).sort();
  assert.deepEqual(membersOf(FallbackStack.prototype), membersOf(AsyncDisposableStack.prototype));
});
