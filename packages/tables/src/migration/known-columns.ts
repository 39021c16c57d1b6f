/** Fails a callback that reads a misspelled column. It would get undefined, which a nullable column stores as null. */
import { nameHint } from '@tessera/base';
import { InvalidArgumentError } from '@tessera/client-core/errors';

/** Properties that the language and common libraries look for in any object. */
const PROBED = /^(then|toJSON|length|inspect|asymmetricMatch|nodeType|(__|_is[A-Z]|[$@]).*)$/;

/** For each watched row, the first column that was read although the row lacks it. */
const UNKNOWN = new WeakMap<object, string>();

/**
 * Only the prototype of a row is a proxy, because `structuredClone` rejects one. Like `Object.prototype` it has no
 * prototype itself, so the row remains plain. All rows share it, so that they keep one hidden class.
 */
const WATCHER: object = new Proxy(Object.prototype, {
  get(target, name, receiver: object) {
    if (typeof name === 'string' && !(name in target) && !PROBED.test(name)) {
      for (let row = receiver; row !== null; row = Object.getPrototypeOf(row)) UNKNOWN.getOrInsert(row, name);
    }
    return Reflect.get(target, name, receiver);
  },
});

/**
 * Returns a function that returns an error if a column that `row` lacks has been read meanwhile. The read itself does not
 * throw, because the callback could catch that.
 */
export function watchColumns(table: string, row: object): () => Error | undefined {
  Object.setPrototypeOf(row, WATCHER);
  return () => {
    const unknown = UNKNOWN.get(row);
    if (unknown === undefined) return undefined;
    const hint = nameHint(unknown, Object.keys(row), 'columns');
    return new InvalidArgumentError(`table ${table} has no column "${unknown}", which the callback has read; ${hint}`);
  };
}
