/** Names this process for an operator. */
import { hostname } from 'node:os';

/** Returns `pid@host`. A sandbox can deny access to the host name, which is then omitted. */
export function describeProcess(): string {
  try {
    return `${process.pid}@${hostname()}`;
  } catch {
    return `${process.pid}`;
  }
}
