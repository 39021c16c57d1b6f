/** The settings `security.encryption.master-key.*` and `previous-master-key.*`, which stores and PD share. */
import type { MasterKeyConfig } from './master-key.ts';

export const MASTER_KEY_TYPES = ['plaintext', 'file', 'kms'] as const;

type Name = 'master-key' | 'previous-master-key';
type Field = 'type' | 'path' | 'key-id' | 'region' | 'endpoint';
type Settings = Readonly<Record<`security.encryption.${Name}.${Field}`, string>>;

export function masterKeyConfigOf(settings: Settings, name: Name): MasterKeyConfig {
  const get = (field: Field): string => settings[`security.encryption.${name}.${field}`];
  const type = get('type') as MasterKeyConfig['type'];
  if (type !== 'kms') return { type, path: get('path') };
  return { type, keyId: get('key-id'), region: get('region'), endpoint: get('endpoint') };
}

/** Describes a setting that the type of a master key needs and that is missing or malformed. */
export function masterKeyProblem(settings: Settings): string | undefined {
  for (const name of ['master-key', 'previous-master-key'] as const) {
    const key = masterKeyConfigOf(settings, name);
    const section = `security.encryption.${name}`;
    if (key.type === 'file' && key.path === '') return `${section}.path: must name the file of the key`;
    if (key.type !== 'kms') continue;
    if (key.keyId === '') return `${section}.key-id: must be the ID, ARN or alias of a KMS key`;
    if (!/^(https?:\/\/[^@?#]+)?$/.test(key.endpoint))
      return `${section}.endpoint: must have the form https://HOST[:PORT]`;
  }
  return undefined;
}
