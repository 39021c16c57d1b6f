/** Names this process for an operator. */
import { hostname } from 'node:os';

/** Returns a name such as `pid1234@host`. A sandbox can deny access to the host name, which is then omitted. */
export function describeProcess(): string {
  try {
    return `pid${process.pid}@${hostname()}`;
  } catch {
    return `pid${process.pid}`;
  }
}
