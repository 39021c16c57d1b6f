/**
 * What a store or PD member reports about its own configuration: certificates that expire, and settings that it does
 * not enforce. The reports are named numbers, because a store heartbeat can carry those to any PD.
 */
import type { UnkeptPromise } from '@tessera/base/config';
import type { CertificateValidity } from '@tessera/env';

const RENEWAL_MS = 30 * 86_400_000;
const UNKEPT = 'unkept-setting:';
/** A heartbeat stays small even if the file sets every such key. The log has all of them. */
const UNKEPT_MAX = 20;

export interface NamedValue {
  readonly key: string;
  readonly value: number;
}

export interface CertificateExpiry {
  readonly type: 'server' | 'ca';
  readonly expiresMs: number;
  /** The time from which the operator is warned. */
  readonly renewMs: number;
}

export interface Notices {
  readonly expiries: readonly CertificateExpiry[];
  readonly unkept: readonly UnkeptPromise[];
}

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

export function encodeNotices({ expiries, unkept }: Notices): NamedValue[] {
  return [
    ...expiries.flatMap(({ type, expiresMs, renewMs }) => [
      { key: `certificate-expires:${type}`, value: Math.max(0, expiresMs) },
      { key: `certificate-renew:${type}`, value: Math.max(0, renewMs) },
    ]),
    ...unkept.slice(0, UNKEPT_MAX).map(({ key, reason }) => ({ key: `${UNKEPT}${key}: ${reason}`, value: 1 })),
  ];
}

/** Skips the values that are not notices. */
export function decodeNotices(values: readonly NamedValue[]): Notices {
  const find = (name: string): number | undefined => values.find(({ key }) => key === name)?.value;
  const expiries = (['server', 'ca'] as const).flatMap((type) => {
    const [expiresMs, renewMs] = [find(`certificate-expires:${type}`), find(`certificate-renew:${type}`)];
    return expiresMs === undefined || renewMs === undefined ? [] : [{ type, expiresMs, renewMs }];
  });
  const unkept = values.flatMap(({ key: text }) => {
    const [, key, reason = ''] = text.startsWith(UNKEPT)
      ? (/^(.*?): (.*)$/s.exec(text.slice(UNKEPT.length)) ?? [])
      : [];
    return key === undefined ? [] : [{ key, reason }];
  });
  return { expiries, unkept };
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
