/** The logs of a server process: its main log and a store's slow log, with their files. */
import { type Logger, redactingLogger } from '@tessera/base';
import type { LogFile } from '@tessera/env/log-file';
import { createNodeLogger, type LogLevel } from '@tessera/env/node';

const MIB = 1024 * 1024;
/** TiKV and its PD use their default if `log.file.max-size` is 0. */
const DEFAULT_SIZE_MIB = 300;

/** The settings that stores and PD have in common. */
export interface LogConfig {
  readonly 'log.level': string;
  readonly 'log.format': string;
  /** An empty string selects standard error. */
  readonly 'log.file.filename': string;
  readonly 'log.file.max-size': number;
  readonly 'log.file.max-days': number;
  readonly 'log.file.max-backups': number;
  readonly 'security.redact-info-log': boolean;
  readonly 'slow-log-file'?: string;
}

export interface LineWriter {
  write(line: string): void;
}

/** Creates a logger that writes to `destination`, or to standard error. */
export function createLogger(config: LogConfig, destination: LineWriter | undefined): Logger {
  const level = config['log.level'];
  // TiKV's and PD's level and format names are mapped to the smaller set that we support.
  return createNodeLogger({
    level: (level === 'fatal' ? 'error' : level) as LogLevel,
    format: config['log.format'] === 'json' ? 'json' : 'text',
    ...(destination && { destination }),
  });
}

/** Returns the `createStore` option that writes the slow log to a separate file, if one is configured. */
export function slowLogOf(config: LogConfig, writerOf: (path: string) => LineWriter | undefined): { slowLog?: Logger } {
  const destination = writerOf(config['slow-log-file'] ?? '');
  return destination === undefined ? {} : { slowLog: createLogger({ ...config, 'log.level': 'info' }, destination) };
}

/** One thread writes and rotates each file. The threads of other stores send their lines to it. */
export class ServerLog {
  /** The logger for the server, which redacts its lines itself. */
  readonly root: Logger;
  /** The logger for the lines of the process. */
  readonly own: Logger;
  readonly #files: ReadonlyMap<string, LogFile>;

  private constructor(config: LogConfig, files: ReadonlyMap<string, LogFile>) {
    this.#files = files;
    this.root = createLogger(config, this.writerOf(config['log.file.filename']));
    this.own = config['security.redact-info-log'] ? redactingLogger(this.root) : this.root;
    for (const [path, file] of files) {
      file.onError = (error) => this.own.error?.('failed to rotate or reopen the log file', { path, error });
    }
  }

  /** Rejects with a DiskError if a file cannot be opened. */
  static async open(config: LogConfig): Promise<ServerLog> {
    const files = new Map<string, LogFile>();
    for (const path of new Set([config['log.file.filename'], config['slow-log-file'] ?? ''])) {
      if (path === '') continue;
      const { LogFile } = await import('@tessera/env/log-file');
      const sizeBytesMax = (config['log.file.max-size'] || DEFAULT_SIZE_MIB) * MIB;
      const { 'log.file.max-backups': backupsMax, 'log.file.max-days': daysMax } = config;
      files.set(path, new LogFile(path, { sizeBytesMax, backupsMax, daysMax }));
    }
    return new ServerLog(config, files);
  }

  get hasFiles(): boolean {
    return this.#files.size > 0;
  }

  /** Returns undefined for the empty path. */
  readonly writerOf = (path: string): LineWriter | undefined => this.#files.get(path);

  reopen(): void {
    for (const file of this.#files.values()) file.reopen();
    this.own.info?.('received SIGHUP and reopened the log files', { files: this.#files.size });
  }
}
