/** The options of `tessera playground` and the context in which its servers start. */
import type { Env } from '@tessera/env';

export interface PlaygroundFlags {
  readonly host: string;
  readonly stores: number;
  /** The number of PD members. */
  readonly pds: number;
  readonly pdPort: number;
  readonly storePort: number;
  readonly statusPort: number;
  readonly dataDir?: string;
  readonly enableTtl?: boolean;
  readonly apiVersion: '1' | '2';
  /** The path of `tidb-server`. */
  readonly tidb?: string;
  readonly tidbPort: number;
  readonly logLevel: string;
  readonly logFile?: string;
}

export interface Playground {
  readonly env: Env;
  readonly signal: AbortSignal;
  readonly flags: PlaygroundFlags;
  readonly dataDir: string;
  isNamed(option: 'pdPort' | 'storePort' | 'statusPort' | 'tidbPort'): boolean;
}
