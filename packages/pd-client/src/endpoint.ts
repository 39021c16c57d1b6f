/** Parses the address of a PD member: `host:port`, `http://host:port` or `https://host:port`. */

export interface Endpoint {
  /** `host:port`, with an IPv6 host in brackets. It identifies the connection to a member. */
  readonly address: string;
  readonly host: string;
  readonly port: number;
}

const PATTERN = /^(?:https?:\/\/)?(\[[0-9a-fA-F:.]+\]|[^\s/:@[\]]+):(\d{1,5})\/?$/;

/** Returns undefined if `text` is not a valid address. */
export function parseEndpoint(text: string): Endpoint | undefined {
  const match = PATTERN.exec(text.trim());
  const host = match?.[1];
  const port = Number(match?.[2]);
  if (host === undefined || !(port > 0 && port < 65_536)) return undefined;
  return { address: `${host}:${port}`, host: host.replace(/^\[|\]$/g, ''), port };
}
