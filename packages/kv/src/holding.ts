/**
 * Makes the pending calls of a client object, such as a table, keep the process alive. The client does not know that
 * this API's timers and sockets are unreferenced.
 *
 * The object gets a derived prototype whose methods hold the process while their promises are pending, and treat the
 * queries and iterators that they return in the same way. Unlike a Proxy, this keeps the identity of the object, so
 * its private fields work when it is passed back to the client.
 *
 * Every call of a table passes here, so this is also where it gets its span.
 */
import { types } from 'node:util';
import { holdProcess } from '@tessera/env/application';
import { callTraced, isTraced } from './table-spans.ts';

/** Maps each original prototype, and each derived one, to the derived prototype. */
const derived = new WeakMap<object, object>();

export function holding<T>(value: T): T {
  if (types.isPromise(value)) return holdProcess(value) as T;
  if (typeof value !== 'object' || value === null || Array.isArray(value) || ArrayBuffer.isView(value)) return value;
  const prototype: object | null = Object.getPrototypeOf(value);
  for (const [name, member] of Object.entries(value)) {
    // These are the `startTs` of a watch and the `aggregate` of a grouping. Their owners report any rejection.
    if (types.isPromise(member)) holdProcess(member).catch(() => {});
    else if (typeof member === 'function' && prototype === Object.prototype)
      Reflect.set(value, name, held(name, member as Method));
  }
  if (prototype === null || prototype === Object.prototype) return value;
  return Object.setPrototypeOf(value, derived.get(prototype) ?? derive(prototype));
}

type Method = (this: unknown, ...args: unknown[]) => unknown;

function held(name: string | symbol, method: Method): Method {
  return function (...args) {
    return holding(isTraced(this) ? callTraced(this, name, () => method.apply(this, args)) : method.apply(this, args));
  };
}

function derive(prototype: object): object {
  const result: object = Object.create(prototype);
  for (let from = prototype; Object.getPrototypeOf(from) !== null; from = Object.getPrototypeOf(from)) {
    for (const name of Reflect.ownKeys(from)) {
      const method: unknown = Object.getOwnPropertyDescriptor(from, name)?.value;
      if (typeof method !== 'function' || name === 'constructor' || Object.hasOwn(result, name)) continue;
      Object.defineProperty(result, name, { value: held(name, method as Method), writable: true, configurable: true });
    }
  }
  derived.set(prototype, result).set(result, result);
  return result;
}
