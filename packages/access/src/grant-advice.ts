/** Names the option of `tessera ctl user` that would allow a denied call. */
import { fromUtf8, startsWith } from '@tessera/base';
import {
  ALL_TABLES_PREFIX,
  DEFINITION_PREFIX,
  KEYSPACE_PREFIX_BYTES,
  keyspaceModeOf,
  namespaceOfKey,
  tableBlockPrefix,
} from '@tessera/codec';

const DEFAULT_NAMESPACE = 'default';

/** The names in a denied key come from the request, so only plain ones are repeated. */
const shown = (name: string): string => (/^[\w.:@+-]{1,64}$/.test(name) ? name : 'NAME');

/** `granted` has the prefixes of the user's grants. They name the namespace of a row, whose key has only a hash of it. */
export function optionFor(role: 'read' | 'write', key: Uint8Array, granted: readonly Uint8Array[]): string {
  const own = withoutKeyspace(key);
  const option = optionInKeyspace(role, own, granted.map(withoutKeyspace));
  if (own !== key) return `${option} (with the --keyspace of the key)`;
  const isInKeyspaces = granted.every((prefix) => withoutKeyspace(prefix) !== prefix);
  return isInKeyspaces ? `${option}, or select the keyspace of the user's grants in the client` : option;
}

function withoutKeyspace(key: Uint8Array): Uint8Array {
  const isPrefixed = key.length >= KEYSPACE_PREFIX_BYTES && keyspaceModeOf(key) !== undefined;
  return isPrefixed ? key.subarray(KEYSPACE_PREFIX_BYTES) : key;
}

function optionInKeyspace(role: 'read' | 'write', key: Uint8Array, granted: readonly Uint8Array[]): string {
  const namespace =
    namespaceOfKey(key) ??
    granted.map(namespaceOfKey).find((name) => name !== undefined && startsWith(key, tableBlockPrefix(name)));
  // A client that has not named its application uses the default namespace and the shared tables.
  const app = granted.map(namespaceOfKey).find((name) => name !== undefined && name !== DEFAULT_NAMESPACE);
  const instead =
    app === undefined ? '' : `; or, to use the user's own data, pass the option app or --app ${shown(app)}`;
  if (namespace !== undefined)
    return `--${role}-namespace ${shown(namespace)}${namespace === DEFAULT_NAMESPACE ? instead : ''}`;
  if (!startsWith(key, ALL_TABLES_PREFIX)) return `--${role} PREFIX`;
  if (!startsWith(key, DEFINITION_PREFIX)) return `--${role}-namespace NAME or --${role}-table [NAME]`;
  // Only the grant for all tables allows a user to list them, or to change a definition.
  const table = role === 'read' ? fromUtf8(key.subarray(DEFINITION_PREFIX.length)) : '';
  const option = table === '' ? `--${role}-table without a name` : `--${role}-table ${shown(table)}`;
  return option + instead;
}
