/**
 * Edits a configuration file in place. Only the lines of the changed keys are touched, so comments and order are preserved.
 * The result is parsed again and verified. If that fails, the file is left unchanged.
 */
import { decodeTextFile, SerialQueue, utf8 } from '@tessera/base';
import { readToml } from '@tessera/base/config';
import { type Disk, replaceFile } from '@tessera/env';
import { CONFIG, ConfigError, canonicalKey, normalizeKey, parseStoreConfig } from './config.ts';
import type { ConfigKey, StoreConfig } from './items.ts';

/** Returns `toml` with `key` set to `value`. */
export function withConfigValue(toml: string, key: ConfigKey, value: unknown): string {
  const cut = key.lastIndexOf('.');
  /** Empty for a top-level key. */
  const section = key.slice(0, Math.max(0, cut));
  const name = key.slice(cut + 1);
  const setting = `${name} = ${CONFIG.toml(key, value)}`;
  const lines = toml === '' ? [] : toml.replace(/\n$/, '').split('\n');
  let at = '';
  let endOfSection = -1;
  /** A line whose dotted key defines the section, which then must not get a header. */
  let dotted: { readonly line: number; readonly table: string } | undefined;
  for (const [i, line] of lines.entries()) {
    const header = /^\s*\[([^[\]]+)\]\s*(?:#.*)?$/.exec(line);
    if (header !== null) at = normalizeKey((header[1] as string).trim());
    const assigned = /^(\s*)([\w.-]+)\s*=/.exec(line);
    const path = assigned === null ? undefined : (at === '' ? '' : `${at}.`) + normalizeKey(assigned[2] as string);
    if (path !== undefined && canonicalKey(path) === key) {
      const comment = /\s#[^"'\]}]*$/.exec(line)?.[0] ?? '';
      lines[i] = `${assigned?.[1]}${assigned?.[2]} = ${CONFIG.toml(key, value)}${comment}`;
      return `${lines.join('\n')}\n`;
    }
    if (at === section && line.trim() !== '') endOfSection = i;
    if (at.length < section.length && path?.startsWith(`${section}.`)) dotted = { line: i, table: at };
  }
  if (dotted !== undefined) {
    const relative = dotted.table === '' ? section : section.slice(dotted.table.length + 1);
    lines.splice(dotted.line, 0, `${relative}.${setting}`);
  } else if (endOfSection === -1 && section !== '') lines.push('', `[${section}]`, setting);
  else lines.splice(endOfSection + 1, 0, setting);
  return `${lines.join('\n').replace(/^\n/, '')}\n`;
}

/** Returns a function that saves changes in the file. Its edits run one after another, so that none overwrites another. */
export function configFileEditor(
  disk: Disk,
  path: string,
  memoryBytes: number | undefined,
): (changes: ReadonlyMap<ConfigKey, unknown>) => Promise<void> {
  const edits = new SerialQueue();
  return (changes) => edits.run(() => updateConfigFile(disk, path, changes, memoryBytes));
}

/** Sets `changes` in the file at `path`. Throws {@link ConfigError} or DiskError and leaves the file as it was. */
export async function updateConfigFile(
  disk: Disk,
  path: string,
  changes: ReadonlyMap<ConfigKey, unknown>,
  memoryBytes?: number,
): Promise<void> {
  const original = decodeTextFile(await disk.readFile(path), path);
  readToml(original);
  let text = original.replaceAll('\r\n', '\n');
  for (const [key, value] of changes) text = withConfigValue(text, key, value);
  if (original.includes('\r\n')) text = text.replaceAll('\n', '\r\n');
  let result: StoreConfig;
  try {
    result = parseStoreConfig(text, {}, { memoryBytes });
  } catch (cause) {
    throw new ConfigError(`cannot edit ${path}`, cause);
  }
  for (const [key, value] of changes) {
    if (JSON.stringify(result[key]) !== JSON.stringify(value)) throw new ConfigError(`cannot set ${key} in ${path}`);
  }
  // Renaming would replace even a file that the operator has made read-only.
  await (await disk.open(path, 'read-write')).close();
  await replaceFile(disk, path, utf8(text));
}
