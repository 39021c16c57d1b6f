/**
 * A command that processes many keys one by one, either all at once or in steps that yield to the event loop
 * (`scheduler/long-action.ts`). Its latches keep the keys unchanged in the meantime.
 */
import type { MvccReader } from '../mvcc/mvcc-reader.ts';

export abstract class KeySteps<Response extends object> {
  readonly count: number;

  constructor(count: number) {
    this.count = count;
  }

  /** Called once for each key, in order. Returning a response ends the command early. */
  abstract key(index: number, reader: MvccReader): Response | undefined;

  /** Called after the last key. */
  abstract end(): Response;

  run(reader: MvccReader): Response {
    for (let i = 0; i < this.count; i++) {
      const response = this.key(i, reader);
      if (response !== undefined) return response;
    }
    return this.end();
  }
}

/** Runs all steps of a command that may have been rejected before its first key. */
export function runSteps<Response extends object>(opened: KeySteps<Response> | Response, reader: MvccReader): Response {
  return opened instanceof KeySteps ? opened.run(reader) : opened;
}
