/** Tessera inside one process: `openEmbedded`. */
export type { Logger } from '@tessera/base';
export { EmbeddedError } from '@tessera/client-core/embedded-error';
export type { ConsoleOptions } from './console-server.ts';
export { openEmbedded } from './open-embedded.ts';
export type { EmbeddedOptions } from './options.ts';
