/** Tessera's own scenarios for TiDB and its tools. Each gets a new cluster. */
import { changefeed, SMALL_QUOTA } from './scenarios/changefeed.ts';
import { dumpling } from './scenarios/dumpling.ts';
import { gc } from './scenarios/gc.ts';
import { KEYSPACES, keyspaceBackup } from './scenarios/keyspace-backup.ts';
import { lightning } from './scenarios/lightning.ts';
import { logBackup } from './scenarios/log-backup.ts';
import { rollingRestart } from './scenarios/rolling-restart.ts';
import { METERING, topSql } from './scenarios/top-sql.ts';
import { unicode } from './scenarios/unicode.ts';
import type { Tidb, TidbOptions } from './tidb.ts';

interface Scenario extends Omit<TidbOptions, 'directory'> {
  /** The environment variable of the program that the scenario needs in addition to TiDB. */
  readonly needs?: string;
  run(tidb: Tidb): Promise<void>;
}

export const SCENARIOS: Readonly<Record<string, Scenario>> = {
  changefeed: { stores: 3, pds: 3, storeConfig: SMALL_QUOTA, needs: 'CDC_BIN', run: changefeed },
  dumpling: { stores: 1, needs: 'DUMPLING_BIN', run: dumpling },
  gc: { stores: 1, storeConfig: '[gc]\nenable-compaction-filter = false\n', needs: 'BR_BIN', run: gc },
  'keyspace-backup': { stores: 1, ...KEYSPACES, needs: 'BR_BIN', run: keyspaceBackup },
  lightning: { stores: 3, needs: 'LIGHTNING_BIN', run: lightning },
  'log-backup': {
    stores: 1,
    storeConfig: '[log-backup]\nmax-flush-interval = "2s"\n',
    needs: 'BR_BIN',
    run: logBackup,
  },
  'rolling-restart': { stores: 3, run: rollingRestart },
  'top-sql': { stores: 1, ...METERING, run: topSql },
  unicode: { stores: 1, run: unicode },
};
