/**
 * The version that PD reports. Clients enable features based on it, so it names the TiKV PD release that this one
 * matches.
 */
export const PD_VERSION = 'v8.5.4';
export const PD_GIT_HASH = 'tessera';
