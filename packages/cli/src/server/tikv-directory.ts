/**
 * Recognizes the directories of TiKV and its PD. Tessera uses some of the same file names with other formats, so a
 * server must not start there: PD would found an empty cluster, and a store would report intact files as corrupt. The
 * checks only read, and they run before the log file is opened, which may be in the same directory.
 *
 * In the other direction, marker files make TiKV and its PD fail before they write to a directory of Tessera.
 */
import { closeSync, existsSync, mkdirSync, openSync, readdirSync, readSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { TesseraError } from '@tessera/base';
import { type Env, makeDurableDirectory } from '@tessera/env';
import { IDENT_FILE } from '@tessera/store/ident';

/** The first bytes of an unencrypted log file of TiKV's Raft Engine (`src/file_pipe_log/format.rs` there). */
const RAFT_ENGINE_MAGIC = 'RAFT-LOG-FILE-HEADER';

/**
 * Each marker puts a file where the other program needs a directory, or the reverse. No name may be one by which
 * {@link rejectTikvDirectory} of any release recognizes TiKV.
 */
const MARKERS = {
  // TiKV validates the first path even in `--config-check`, which TiUP runs before it restarts any server. A setting can
  // replace that path, but not the second one, where every start saves its configuration (`src/config/mod.rs` there).
  store: ['log-backup-temp', 'tmp_tikv.toml/README'],
  // etcd creates its snapshot directory before any of its files.
  pd: ['member/snap'],
} as const;

const MARKER_TEXT = 'This data directory belongs to Tessera. This file prevents TiKV and its PD from starting here.\n';

/** Creates the markers that are missing. A failure, as on a full disk, does not prevent the start. */
export async function markDirectory({ disk, log }: Env, server: keyof typeof MARKERS, dataDir: string): Promise<void> {
  try {
    await makeDurableDirectory(disk, dataDir);
  } catch {
    // The server reports a directory that it cannot create.
    return;
  }
  for (const path of MARKERS[server].map((name) => join(dataDir, name))) {
    try {
      const found = await disk.stat(path);
      if (found === undefined) {
        mkdirSync(dirname(path), { recursive: true });
        writeFileSync(path, MARKER_TEXT);
      } else if (found.directory) {
        // It may hold the only copy of a TiKV cluster's metadata, so only the operator may remove it.
        log.warn?.('TiKV or its PD has run in this data directory: see "If TiUP has installed TiKV" in the manual', {
          path,
        });
      }
    } catch (error) {
      log.warn?.('failed to create the file that prevents TiKV and its PD from starting here', { path, error });
    }
  }
}

/** Throws if the data directory of a store or of PD, or the store's separate Raft log directory, belongs to TiKV. */
export function rejectTikvDirectory(dataDir: string, raftLogDir = ''): void {
  const ofStore = tikvFileIn(dataDir) ?? raftEngineFileIn(raftLogDir || join(dataDir, 'raft-engine'));
  if (ofStore !== undefined) throw foreignData('a TiKV store', ofStore, 'tessera migrate');
  const ofPd = pdFileIn(dataDir);
  if (ofPd !== undefined) throw foreignData("TiKV's PD", ofPd, 'tessera migrate pd');
}

function foreignData(owner: string, path: string, command: string): TesseraError {
  return new TesseraError(
    'CLI:TikvDirectory',
    `the data of ${owner} cannot be opened by Tessera, and was left unchanged (found ${path}). Start the original ` +
      `program on it again, and migrate to an empty directory with \`${command}\`: see "Migrating from TiKV" in the manual`,
  );
}

function tikvFileIn(directory: string): string | undefined {
  const ofRocksDb = find(join(directory, 'db'), /^(IDENTITY|OPTIONS-\d+)$/);
  // Other files of TiKV may have been left in a directory that a Tessera store has used since.
  if (ofRocksDb !== undefined || existsSync(join(directory, IDENT_FILE))) return ofRocksDb;
  return find(directory, /^(last_tikv\.toml|file\.dict|tablets)$/) ?? find(join(directory, 'raft'), /^CURRENT$/);
}

function raftEngineFileIn(directory: string): string | undefined {
  const log = find(directory, /^\d{16}\.raftlog$/);
  if (log !== undefined && beginsWith(log, RAFT_ENGINE_MAGIC)) return log;
  return find(directory, /^\d{16}\.(rewrite|raftlog\.reserved)$/);
}

function pdFileIn(directory: string): string | undefined {
  // A release before `SINCE.tikvDirectories` may have founded a cluster here, which must still start.
  if (existsSync(join(directory, 'journal'))) return undefined;
  return find(join(directory, 'member/wal'), /\.wal$/) ?? find(join(directory, 'member/snap'), /^db$/);
}

/** Returns the path of the first entry whose name matches. The server itself reports a directory that it cannot read. */
function find(directory: string, pattern: RegExp): string | undefined {
  try {
    const name = readdirSync(directory).find((entry) => pattern.test(entry));
    return name === undefined ? undefined : join(directory, name);
  } catch {
    return undefined;
  }
}

function beginsWith(path: string, text: string): boolean {
  let file: number | undefined;
  try {
    file = openSync(path, 'r');
    const start = Buffer.alloc(text.length);
    readSync(file, start);
    return start.toString('latin1') === text;
  } catch {
    return false;
  } finally {
    if (file !== undefined) closeSync(file);
  }
}
