/** Tessera inside one process: `openEmbedded`. */
export type { Logger } from '@tessera/base';
export type { ConsoleOptions } from './console-server.ts';
export { EmbeddedError, type EmbeddedOptions, openEmbedded } from './open-embedded.ts';
