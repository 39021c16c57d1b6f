/**
 * Disk and network errors, shared by all implementations of the ports. Callers distinguish them by `errno`, which is
 * the operating system's error name (`ENOSPC`, `ECONNREFUSED`) or one of a few that Tessera adds.
 */
import { hasCause, TesseraError } from '@tessera/base';

/** Human-readable descriptions. Any other error is shown as its errno only. */
const EXPLANATIONS: Readonly<Record<string, string>> = {
  EPLAINTEXT:
    'a token is sent without TLS only to a loopback address; enable TLS, or set TESSERA_ALLOW_PLAINTEXT_TOKENS=true if you trust the network',
  EACCES: 'permission denied',
  EAI_AGAIN: 'the name server is unavailable',
  EADDRINUSE: 'address already in use',
  EADDRNOTAVAIL: 'this machine does not have that address',
  ECONNREFUSED: 'connection refused',
  ECONNRESET: 'connection reset by peer',
  EDQUOT: 'disk quota exceeded',
  EEXIST: 'already exists',
  EHOSTUNREACH: 'no route to host',
  EIO: 'input/output error',
  EISDIR: 'is a directory',
  ELOCKED: 'held by another live process',
  EMFILE: 'too many open files',
  ENAMETOOLONG: 'name too long',
  ENETUNREACH: 'network unreachable',
  ENOENT: 'no such file or directory',
  ENOSPC: 'no space left on device',
  ENOTDIR: 'not a directory',
  ENOTEMPTY: 'directory not empty',
  ENOTFOUND: 'unknown host',
  EPERM: 'operation not permitted',
  EPIPE: 'broken pipe',
  EROFS: 'read-only file system',
  ERR_SSL_TLSV1_ALERT_NO_APPLICATION_PROTOCOL: 'the server does not speak gRPC: this may be a status port',
  ETIMEDOUT: 'timed out',
  EXDEV: 'source and target are on different file systems',
  HPE_INVALID_CONSTANT: "no HTTP/1.1 response: this may be a store's gRPC port or PD's peer port",
};

/** The units of a server make most directories read-only, which the operator cannot see from outside of the service. */
const READ_ONLY_REMEDY =
  '; a database needs a writable directory even to be read or backed up, so copy it or mount an overlay on it' +
  '; for a systemd service, the directory must be in ReadWritePaths';

function explain(errno: string): string {
  const text = EXPLANATIONS[errno];
  return text === undefined ? errno : `${text} (${errno})`;
}

/** An error with the code `KV:Disk:<errno>`. Tessera adds `ELOCKED` for a directory that is already locked. */
export class DiskError extends TesseraError {
  override name = 'DiskError';
  readonly errno: string;
  readonly operation: string;
  readonly path: string;

  constructor(operation: string, path: string, errno: string, cause?: unknown) {
    super(`KV:Disk:${errno}`, `${operation} ${path}: ${explain(errno)}${errno === 'EROFS' ? READ_ONLY_REMEDY : ''}`, {
      cause,
      details: { operation, path, errno },
    });
    this.errno = errno;
    this.operation = operation;
    this.path = path;
  }
}

/** Code `KV:Network:<errno>`; `address` is `host:port`. TLS failures carry OpenSSL's or Node's code as errno. */
export class NetworkError extends TesseraError {
  override name = 'NetworkError';
  readonly errno: string;
  readonly address: string;

  constructor(operation: string, address: string, errno: string, cause?: unknown) {
    super(`KV:Network:${errno}`, `${operation} ${address}: ${explain(errno)}`, {
      cause,
      details: { operation, address, errno },
    });
    this.errno = errno;
    this.address = address;
  }
}

/** Returns the operating system's error name, or `fallback` if `error` has none. */
export function errnoOf(error: unknown, fallback: string): string {
  const code = (error as { code?: unknown } | undefined)?.code;
  return typeof code === 'string' ? code : fallback;
}

/** File systems with checksums report a mismatch as EBADMSG or EUCLEAN (117), and libuv has no name for these. */
const UNREADABLE = /^(EIO|ENODATA|EILSEQ|EBADMSG|EUCLEAN|Unknown system error -(74|117))$/;

/** Whether a read failed because the disk cannot return the data, as with a bad sector. This counts as corruption. */
export function isUnreadable(error: unknown): error is DiskError {
  return error instanceof DiskError && UNREADABLE.test(error.errno);
}

/** Whether `error` or one of its causes indicates that the process or the system has no free file descriptor. */
export function isOutOfDescriptors(error: unknown): boolean {
  return hasCause(error, DiskError, ({ errno }) => errno === 'EMFILE' || errno === 'ENFILE');
}
