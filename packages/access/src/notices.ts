/** When the certificates of a store or PD member expire, for the console and the metrics. */
import type { CertificateExpiry } from '@tessera/codec/store-report';
import type { CertificateValidity } from '@tessera/env';

const RENEWAL_MS = 30 * 86_400_000;

/** A certificate is due 30 days before it expires. A short-lived one is due in the last third of its lifetime. */
export function expiriesOf(validity: CertificateValidity | undefined): CertificateExpiry[] {
  if (validity === undefined) return [];
  const { notBeforeMs, notAfterMs, caNotAfterMs } = validity;
  const renewMs = notAfterMs - Math.min(RENEWAL_MS, Math.floor((notAfterMs - notBeforeMs) / 3));
  return [
    { type: 'server', expiresMs: notAfterMs, renewMs },
    { type: 'ca', expiresMs: caNotAfterMs, renewMs: caNotAfterMs - RENEWAL_MS },
  ];
}

/** Returns the gauges of the certificates in the Prometheus text format. They have no samples without TLS. */
export function certificateMetrics(expiries: readonly CertificateExpiry[]): string {
  const gauge = (name: string, help: string, field: 'expiresMs' | 'renewMs'): string =>
    `# HELP ${name} ${help}\n# TYPE ${name} gauge\n` +
    expiries.map((expiry) => `${name}{type="${expiry.type}"} ${Math.floor(expiry[field] / 1000)}\n`).join('');
  return (
    gauge(
      'tessera_certificate_expiry_timestamp_seconds',
      'Unix time at which the TLS certificate of the server, or its CA, expires',
      'expiresMs',
    ) +
    gauge(
      'tessera_certificate_renewal_timestamp_seconds',
      'Unix time from which the TLS certificate of the server, or its CA, is due for renewal',
      'renewMs',
    )
  );
}
