/**
 * Keys of TiKV PD releases since 3.0 that have no meaning here. They are accepted so that the config file of an
 * existing cluster loads, and `--config-check` lists them. A name also covers all keys nested under it.
 */
const KNOWN_PD_KEYS = `
  controller enable-redact-log label-property micro-service keyspaces namespace-classifier
  dashboard.disable-telemetry
  log.file.log-rotate log.development log.disable-caller log.disable-error-verbose log.disable-stacktrace log.error-output-path log.sampling
  pd-server.enable-tso-dynamic-switching pd-server.trace-region-flow
  replication-mode.dr-auto-sync
  schedule.disable-location-replacement schedule.disable-make-up-replica schedule.disable-namespace-relocation
  schedule.disable-raft-learner
  schedule.disable-remove-down-replica schedule.disable-remove-extra-replica schedule.disable-replace-offline-replica
  schedule.schedulers schedule.schedulers-payload schedule.store-limit schedule.store-limit-mode
  security.encryption.master-key
`
  .trim()
  .split(/\s+/);

/** Returns whether `path` is one of the ignored TiKV PD keys. */
export function isKnownPdKey(path: string): boolean {
  return KNOWN_PD_KEYS.some((known) => path === known || path.startsWith(`${known}.`));
}
