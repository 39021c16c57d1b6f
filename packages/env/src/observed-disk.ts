/** Base class for a disk layer that observes each operation which may wait for the device. */
import { DiskLayer } from './disk-layer.ts';
import type { DiskFile, FileStat, OpenMode } from './ports.ts';

export abstract class ObservedDisk extends DiskLayer {
  /** Runs `work`, which performs the operation on the underlying disk. */
  protected abstract observe<T>(operation: string, path: string, work: () => Promise<T>): Promise<T>;

  /** Implements `DiskFile.readNow` for a file of the underlying disk. */
  protected abstract readNow(file: DiskFile, target: Uint8Array, position: number): boolean;

  /** Called when `DiskFile.writeDurably` has succeeded. */
  protected wroteDurably(_path: string): void {}

  async open(path: string, mode: OpenMode): Promise<DiskFile> {
    const file = await this.observe('open', path, () => this.below.open(path, mode));
    const writeDurably = file.writeDurably?.bind(file);
    const onWritten = (): void => this.wroteDurably(path);
    return {
      path: file.path,
      read: (target, position) => this.observe('read', path, () => file.read(target, position)),
      write: (bytes, position) => this.observe('write', path, () => file.write(bytes, position)),
      sync: () => this.observe('sync', path, () => file.sync()),
      truncate: (sizeBytes) => this.observe('truncate', path, () => file.truncate(sizeBytes)),
      sizeBytes: () => this.observe('stat', path, () => file.sizeBytes()),
      close: () => this.observe('close', path, () => file.close()),
      ...(file.readNow && { readNow: (target, position) => this.readNow(file, target, position) }),
      // Only a log writes this way, and its owner reports those syncs. It cannot do so from a blocked thread.
      ...(writeDurably && { writeDurably: (bytes, position) => writeDurably(bytes, position, false).then(onWritten) }),
    };
  }

  override readFile(path: string): Promise<Uint8Array> {
    return this.observe('read file', path, () => this.below.readFile(path));
  }

  override stat(path: string): Promise<FileStat | undefined> {
    return this.observe('stat', path, () => this.below.stat(path));
  }

  override list(path: string): Promise<string[]> {
    return this.observe('list', `${path}/.`, () => this.below.list(path));
  }

  override remove(path: string): Promise<void> {
    return this.observe('remove', path, () => this.below.remove(path));
  }

  override rename(from: string, to: string): Promise<void> {
    return this.observe('rename', from, () => this.below.rename(from, to));
  }

  override link(existing: string, path: string): Promise<void> {
    return this.observe('link', path, () => this.below.link(existing, path));
  }

  override syncDirectory(path: string): Promise<void> {
    return this.observe('sync', `${path}/.`, () => this.below.syncDirectory(path));
  }
}
