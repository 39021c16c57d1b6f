/** Tessera inside one process: `openEmbedded`. */
export type { Logger } from '@tessera/base';
export type { ConsoleOptions } from './console-server.ts';
export { openEmbedded } from './open-embedded.ts';
export { EmbeddedError, type EmbeddedOptions } from './options.ts';
