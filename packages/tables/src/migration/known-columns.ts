/** Fails a callback that reads a misspelled column. It would get undefined, which a nullable column stores as null. */
import { nameHint } from '@tessera/base';
import { InvalidArgumentError } from '@tessera/client-core/errors';

/** Properties that the language and common libraries look for in any object. */
const PROBED = /^(then|toJSON|length|inspect|asymmetricMatch|nodeType|(__|_is[A-Z]|[$@]).*)$/;

/**
 * Returns a function that throws if a column that `row` lacks has been read meanwhile. The read itself does not throw, because
 * the callback could catch that. Only the row's prototype is a proxy, because `structuredClone` rejects one. Like
 * `Object.prototype` it has no prototype itself, so the row remains plain.
 */
export function watchColumns(table: string, row: object): () => void {
  let unknown: string | undefined;
  const get = (target: object, name: string | symbol): unknown => {
    if (typeof name === 'string' && !(name in target) && !PROBED.test(name)) unknown ??= name;
    return Reflect.get(target, name, row);
  };
  Object.setPrototypeOf(row, new Proxy(Object.prototype, { get }));
  return () => {
    if (unknown === undefined) return;
    const hint = nameHint(unknown, Object.keys(row), 'columns');
    throw new InvalidArgumentError(`table ${table} has no column "${unknown}", which the callback has read; ${hint}`);
  };
}
