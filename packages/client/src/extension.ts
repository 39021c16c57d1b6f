/** Types for the packages that extend the client. */
export type { ClientCore } from './common/client-core.ts';
