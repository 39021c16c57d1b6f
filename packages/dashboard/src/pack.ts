/** Prepares built files for serving by adding a content type, a content hash and a gzipped copy. */
import { createHash } from 'node:crypto';
import { constants, gzipSync } from 'node:zlib';

export interface ConsoleFile {
  /** The value of the `content-type` header. */
  readonly type: string;
  readonly bytes: Uint8Array;
  readonly gzipped: Uint8Array;
  /** A hash of the content, used as the ETag. */
  readonly hash: string;
}

const TYPES: Readonly<Record<string, string>> = {
  html: 'text/html; charset=utf-8',
  js: 'text/javascript; charset=utf-8',
  css: 'text/css; charset=utf-8',
  svg: 'image/svg+xml',
};

export function packFiles(texts: Readonly<Record<string, string>>): ReadonlyMap<string, ConsoleFile> {
  return new Map(
    Object.entries(texts).map(([name, text]) => {
      const bytes = Buffer.from(text);
      const type = TYPES[name.slice(name.lastIndexOf('.') + 1)] ?? 'application/octet-stream';
      const hash = createHash('sha256').update(bytes).digest('hex').slice(0, 16);
      const gzipped = gzipSync(bytes, { level: constants.Z_BEST_COMPRESSION });
      return [name, { type, bytes, gzipped, hash }];
    }),
  );
}
