/** Builds the record of a region as PD keeps it. */
import { latin1 } from '@tessera/base';
import * as metapb from '@tessera/proto/metapb';
import { RegionMeta } from '../cluster/region-info.ts';

export function ownRegion(meta: metapb.RegionInit): RegionMeta {
  const own = metapb.Region.decode(metapb.Region.encode(meta));
  return new RegionMeta(own, latin1(own.startKey), latin1(own.endKey));
}
