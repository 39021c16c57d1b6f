/**
 * The TiKV release whose features clients and PD can expect. They enable features according to the lowest version in
 * the cluster.
 */
export const STORE_VERSION = '8.5.0';
