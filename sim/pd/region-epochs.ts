/**
 * Reads PD's regions, and reports earlier ones again, as a store does whose split report was delayed. Within one term
 * of PD, the epoch of a region never goes back. A new leader may know less than its predecessor.
 */
import type { Prng } from '@tessera/base';
import type { Region } from '@tessera/proto/metapb';
import { PD, type RequestHeaderInit } from '@tessera/proto/pdpb';
import type { MemberClients } from './member-clients.ts';

interface Scan {
  readonly term: number;
  readonly regions: readonly Region[];
}

export class RegionEpochs {
  flaw: string | undefined;
  readonly #clients: MemberClients;
  readonly #header: RequestHeaderInit;
  readonly #term: () => number;
  readonly #scans: Scan[] = [];

  /** `term` returns the latest term in which PD has had a leader. */
  constructor(clients: MemberClients, header: RequestHeaderInit, term: () => number) {
    this.#clients = clients;
    this.#header = header;
    this.#term = term;
  }

  async act(prng: Prng, member: number): Promise<boolean> {
    const header = this.#header;
    if (this.#scans.length > 0 && prng.chance(0.3))
      await this.#clients.ask(member, PD.ReportBatchSplit, { header, regions: prng.pick(this.#scans).regions });
    const before = this.#scans.at(-1);
    const term = this.#term();
    const response = await this.#clients.ask(member, PD.ScanRegions, { header });
    if (response === undefined || response.header?.error !== undefined) return false;
    if (term !== this.#term()) return true;
    const regions = response.regionMetas;
    if (before?.term === term) for (const region of regions) this.#compare(region, before);
    this.#scans.push({ term, regions });
    return true;
  }

  #compare({ id, regionEpoch: epoch }: Region, before: Scan): void {
    const old = before.regions.find((region) => region.id === id)?.regionEpoch;
    if (old === undefined || epoch === undefined || (epoch.version >= old.version && epoch.confVer >= old.confVer))
      return;
    this.flaw ??= `region ${id} went back from epoch ${old.confVer}.${old.version} to ${epoch.confVer}.${epoch.version}`;
  }
}
