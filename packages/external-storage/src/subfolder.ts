/** Addresses a folder inside a storage as a storage of its own. */
import type { StorageBackend } from '@tessera/proto/backup';
import { createBackend } from './credentials.ts';
import type { ExternalStorage } from './external-storage.ts';

/** `place` is a storage as the stores address it, and `storage` is the same one opened by this process. */
export function subfolder<T extends { readonly place: StorageBackend; readonly storage: ExternalStorage }>(
  parent: T,
  folder: string,
): T {
  const below = (path: string): string => (path === '' ? folder : `${path.replace(/\/+$/, '')}/${folder}`);
  const place = createBackend(parent.place.backend);
  const { backend } = place;
  if (backend?.kind === 'local') backend.value.path = below(backend.value.path);
  else if (backend !== undefined && 'prefix' in backend.value) backend.value.prefix = below(backend.value.prefix);
  const outer = parent.storage;
  const storage: ExternalStorage = {
    kind: outer.kind,
    url: below(outer.url),
    write: (name, bytes) => outer.write(`${folder}/${name}`, bytes),
    read: (name, offset, length) => outer.read(`${folder}/${name}`, offset, length),
    exists: (name) => outer.exists(`${folder}/${name}`),
    remove: (name) => outer.remove(`${folder}/${name}`),
    list: async (prefix) =>
      (await outer.list(`${folder}/${prefix}`)).map((file) => ({ ...file, name: file.name.slice(folder.length + 1) })),
  };
  return { ...parent, place, storage };
}

/** Returns the storage that contains `place`, and the name of `place` in it. This reverses {@link subfolder}. */
export function parentOf(place: StorageBackend): { readonly parent: StorageBackend; readonly folder: string } {
  const parent = createBackend(place.backend);
  const { backend } = parent;
  let folder = '';
  const above = (path: string): string => {
    folder = path.slice(path.lastIndexOf('/') + 1);
    return path.slice(0, -folder.length - 1);
  };
  if (backend?.kind === 'local') backend.value.path = above(backend.value.path) || '/';
  else if (backend !== undefined && 'prefix' in backend.value) backend.value.prefix = above(backend.value.prefix);
  return { parent, folder };
}
