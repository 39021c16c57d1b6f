/** Keeps the store's resource groups in sync with PD, by watching the same keys as TiKV. */
import { fromUtf8, type Logger } from '@tessera/base';
import type { Env } from '@tessera/env';
import type { PdClient } from '@tessera/pd-client';
import type { KeyValue } from '@tessera/proto/meta_storagepb';
import { ResourceGroup } from '@tessera/proto/resource_manager';
import { type GroupSettings, ResourceControl } from '@tessera/storage';
import type { OnlineConfig } from '../../config/online-config.ts';

const SETTINGS = 'resource_group/settings/';
/** This prefix is followed by `KEYSPACE/NAME`. */
const OF_KEYSPACES = 'resource_group/keyspace/settings/';

export function openResourceControl(
  env: Env,
  { online, pd, log }: { readonly online: OnlineConfig; readonly pd: PdClient; readonly log: Logger },
  parts: AsyncDisposableStack,
): ResourceControl {
  const control = new ResourceControl(env);
  parts.defer(async () => control.close());
  online.subscribe((changed) => {
    control.enabled = changed['resource-control.enabled'];
  });
  const closing = new AbortController();
  parts.defer(async () => closing.abort());
  const known = new Map<string, readonly GroupSettings[]>();
  for (const prefix of [SETTINGS, OF_KEYSPACES]) {
    const take = (pairs: readonly KeyValue[]): void => {
      known.set(
        prefix,
        pairs.map((pair) => settingsOf(pair, prefix)),
      );
      control.configure([...known.values()].flat());
      log.debug?.('resource groups', { names: [...control.groups].map(({ name }) => name).join(', ') });
    };
    void pd.follow(prefix, take, closing.signal);
  }
  return control;
}

function settingsOf({ key, value }: KeyValue, prefix: string): GroupSettings {
  const { priority, rUSettings, backgroundSettings } = ResourceGroup.decode(value);
  return {
    name: fromUtf8(key).slice(prefix.length),
    priority,
    rate: rUSettings?.rU?.settings?.fillRate ?? 0,
    burstLimit: rUSettings?.rU?.settings?.burstLimit ?? 0,
    backgroundJobs: backgroundSettings?.jobTypes ?? [],
    backgroundPercent: backgroundSettings?.utilizationLimit ?? 0,
  };
}
