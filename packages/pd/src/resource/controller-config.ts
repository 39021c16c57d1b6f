/**
 * The config of client-side resource control: the cost of requests, and how long clients wait for request units.
 * Clients read and watch it under TiKV PD's key, so PD only stores and displays it.
 */
import { fromUtf8, parseDurationMs } from '@tessera/base';
import { DEFAULT_UNIT_PRICES, CONTROLLER_CONFIG_KEY as KEY } from '@tessera/codec';
import { goDuration } from '../config/config.ts';
import type { PdStorage } from '../state/pd-storage.ts';
import { ResourceGroupError } from './resource-groups.ts';

type Json = Readonly<Record<string, unknown>>;

/** The defaults that clients assume. The `resource-control.*` settings of stores use the same costs. */
const DEFAULTS = {
  'degraded-mode-wait-duration': '0s',
  'ltb-max-wait-duration': '30s',
  'ltb-token-rpc-max-delay': '1s',
  'request-unit': DEFAULT_UNIT_PRICES,
  'enable-controller-trace-log': 'false',
};

export function controllerConfig(storage: PdStorage): Json {
  const saved = storage.get(KEY);
  const { 'request-unit': units, ...rest } = (saved === undefined ? {} : JSON.parse(fromUtf8(saved))) as Partial<
    typeof DEFAULTS
  >;
  return { ...DEFAULTS, ...rest, 'request-unit': { ...DEFAULTS['request-unit'], ...units } };
}

/**
 * Saves the defaults if no config exists, because a TiKV store logs an error every second until it can read one. If
 * the write fails, leadership was lost, and the next leader tries again.
 */
export function publishControllerConfig(storage: PdStorage): void {
  if (storage.get(KEY) === undefined)
    storage.writeThen([{ key: KEY, value: JSON.stringify(DEFAULTS) }], () => undefined);
}

/** Changes settings by name, with or without the section prefix. Rejects with {@link ResourceGroupError}. */
export async function changeControllerConfig(storage: PdStorage, changes: Json): Promise<void> {
  await storage.change(async () => {
    const config: Record<string, unknown> = { ...controllerConfig(storage) };
    const units: Record<string, unknown> = { ...(config['request-unit'] as Json) };
    for (const [path, value] of Object.entries(changes)) {
      const name = path.slice(path.lastIndexOf('.') + 1);
      if (name in DEFAULTS['request-unit']) units[name] = costOf(name, value);
      else if (name === 'enable-controller-trace-log') config[name] = String(value) === 'true' ? 'true' : 'false';
      else if (name in DEFAULTS && name !== 'request-unit') config[name] = durationOf(name, value);
      else throw new ResourceGroupError(`config item ${path} not found`);
    }
    await storage.write([{ key: KEY, value: JSON.stringify({ ...config, 'request-unit': units }) }]);
  });
}

function costOf(name: string, value: unknown): number {
  if (typeof value !== 'number' || !(value >= 0)) throw new ResourceGroupError(`${name} must be a non-negative number`);
  return value;
}

function durationOf(name: string, value: unknown): string {
  const ms = typeof value === 'string' ? parseDurationMs(value) : undefined;
  if (ms === undefined) throw new ResourceGroupError(`${name} must be a duration such as "30s"`);
  return goDuration(ms);
}
