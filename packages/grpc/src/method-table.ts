/**
 * Maps method paths to handlers. A server has one table. An owner that starts and stops services at run time uses
 * additional tables through `ServerOptions.route`.
 */
import { assert } from '@tessera/base';
import type { AnyMethod, MethodEntry, Methods, StreamHandler, UnaryHandler } from './types.ts';

export class MethodTable implements Methods {
  readonly #entries = new Map<string, MethodEntry>();

  unary(method: AnyMethod, handler: UnaryHandler): void {
    this.#add(method, { kind: 'unary', handler, method });
  }

  stream(method: AnyMethod, handler: StreamHandler): void {
    this.#add(method, { kind: 'stream', handler, method });
  }

  #add(method: AnyMethod, entry: MethodEntry): void {
    assert(!this.#entries.has(method.path), 'a method has one handler');
    this.#entries.set(method.path, entry);
  }

  find(path: string): MethodEntry | undefined {
    return this.#entries.get(path);
  }
}
