/**
 * Admits a region to the readers' caches when it is scanned for the second time. After a single scan, such as an export or
 * the count before an ANALYZE, the readers stop, and the allocator would keep the memory of their caches.
 */
import { crc32c, EMPTY_BYTES } from '@tessera/base';
import type { Request } from '@tessera/proto/coprocessor';

/** The caches cannot hold a scan of more regions. */
const REGIONS_MAX = 16_384;

interface FirstScan {
  readonly startTs: bigint;
  readonly taskId: bigint | undefined;
  /** The checksum of its first and last key. Later pages of the same query have another one. */
  readonly bounds: number;
  isRepeated: boolean;
}

export class ScannedRegions {
  readonly #scans = new Map<number, FirstScan>();

  /** Records a request, and returns whether its blocks should be cached. */
  admits(regionId: number, { context, startTs, ranges }: Pick<Request, 'context' | 'startTs' | 'ranges'>): boolean {
    if (context?.notFillCache === true) return false;
    const taskId = context?.taskId;
    const bounds = crc32c(ranges[0]?.start ?? EMPTY_BYTES) ^ crc32c(ranges.at(-1)?.end ?? EMPTY_BYTES);
    const first = this.#scans.get(regionId);
    if (first !== undefined) {
      first.isRepeated ||= first.startTs !== startTs || first.taskId !== taskId || first.bounds === bounds;
      return first.isRepeated;
    }
    if (this.#scans.size >= REGIONS_MAX) this.clear();
    this.#scans.set(regionId, { startTs, taskId, bounds, isRepeated: false });
    return false;
  }

  clear(): void {
    this.#scans.clear();
  }
}
