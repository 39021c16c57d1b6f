/** Store labels that both stores and PD interpret. */

/** Stores with the same value run in one process, so they start and fail together. */
export const PROCESS_LABEL = 'tessera-process';
