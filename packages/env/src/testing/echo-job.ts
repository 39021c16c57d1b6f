/** A job for helper thread tests. Its input selects its behaviour. */
import { must, TesseraError } from '@tessera/base';
import type { Job } from '../helpers.ts';

export interface EchoInput {
  readonly write?: string;
  readonly asks?: readonly unknown[];
  readonly until?: 'cancelled' | 'aborted';
  readonly fails?: string;
  readonly dies?: boolean;
  readonly shared?: SharedArrayBuffer;
}

export interface EchoOutput {
  readonly answers: readonly unknown[];
  readonly read: string;
}

export const job: Job<EchoInput, EchoOutput> = {
  module: import.meta.url,
  async run(input, context) {
    const answers: unknown[] = [];
    for (const question of input.asks ?? []) answers.push(await context.ask(question));
    if (input.shared !== undefined) Atomics.add(new Int32Array(input.shared), 0, 1);
    if (input.fails !== undefined) throw new TesseraError('KV:Test:Failed', input.fails, { details: { at: 7 } });
    if (input.dies === true) {
      queueMicrotask(() => {
        throw new Error('nobody catches this');
      });
      // A result that is sent before the thread has exited would still be delivered.
      await new Promise(() => {});
    }
    for (let i = 0; input.until === 'cancelled' && !context.cancelled; i++) {
      await context.pause();
      if (i % 100 === 99) await context.ask('still running');
    }
    if (input.until === 'aborted') {
      const { env, signal } = must(context.service, 'the job is a service');
      const { promise, resolve } = Promise.withResolvers<unknown>();
      if (signal.aborted) resolve(undefined);
      signal.addEventListener('abort', resolve);
      env.log.child({ name: 'echo' }).warn?.('waiting', { debugs: env.log.debug !== undefined });
      await promise;
    }
    if (input.write === undefined) return { answers, read: '' };
    const file = await context.disk.open(input.write, 'create');
    await file.write(new TextEncoder().encode('from a job'), 0);
    await file.sync();
    await file.close();
    return { answers, read: new TextDecoder().decode(await context.disk.readFile(input.write)) };
  },
};
