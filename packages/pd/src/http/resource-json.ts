/**
 * Converts resource groups to and from JSON with the protobuf field names. Enums may be numbers or names, and integers
 * may be strings. Unknown fields are ignored.
 */
import * as resource from '@tessera/proto/resource_manager';
import { HttpError } from '../port/router.ts';
import { isObject } from './body.ts';

type Json = Readonly<Record<string, unknown>>;
type Enumeration = { readonly enumeration: Readonly<Record<string, number>> };
type Kind = 'number' | 'text' | 'texts' | Enumeration | Fields;
interface Fields {
  readonly fields: Readonly<Record<string, Kind>>;
}

const numbers = (...names: readonly string[]): Readonly<Record<string, Kind>> =>
  Object.fromEntries(names.map((name) => [name, 'number']));
const enumeration = (values: object): Enumeration => ({ enumeration: values as Readonly<Record<string, number>> });

const BUCKET = { settings: { fields: numbers('fill_rate', 'burst_limit') }, tokens: 'number' } as const;
const RUNAWAY: Readonly<Record<string, Kind>> = {
  rule: { fields: numbers('exec_elapsed_time_ms', 'processed_keys', 'request_unit') },
  action: enumeration(resource.RunawayAction),
  watch: { fields: { ...numbers('lasting_duration_ms'), type: enumeration(resource.RunawayWatchType) } },
  switch_group_name: 'text',
};
const GROUP: Fields = {
  fields: {
    name: 'text',
    mode: enumeration(resource.GroupMode),
    priority: 'number',
    r_u_settings: { fields: { r_u: { fields: BUCKET } } },
    runaway_settings: { fields: RUNAWAY },
    background_settings: { fields: { job_types: 'texts', utilization_limit: 'number' } },
  },
};

function read(name: string, kind: Kind, value: unknown): unknown {
  const wrong = (wanted: string): HttpError =>
    new HttpError(400, `invalid resource group JSON: ${name} must be ${wanted}, got ${JSON.stringify(value)}`);
  if (kind === 'text') {
    if (typeof value === 'string') return value;
    throw wrong('a string');
  }
  if (kind === 'texts') {
    if (Array.isArray(value) && value.every((each) => typeof each === 'string')) return value;
    throw wrong('a list of strings');
  }
  if (kind === 'number' || 'enumeration' in kind) {
    const named = kind === 'number' ? undefined : kind.enumeration[String(value)];
    const number = named ?? (typeof value === 'string' && value !== '' ? Number(value) : value);
    if (Number.isSafeInteger(number) || (name === 'tokens' && typeof number === 'number')) return number;
    throw wrong('a whole number');
  }
  if (!isObject(value)) throw wrong('an object');
  const found: Record<string, unknown> = {};
  for (const [field, of] of Object.entries(kind.fields)) {
    const given = value[field] ?? value[camelCase(field)];
    if (given !== undefined && given !== null) found[camelCase(field)] = read(field, of, given);
  }
  return found;
}

/** Parses a group and its keyspace ID, if it has one. Throws {@link HttpError}. */
export function groupOfJson(value: unknown): { group: resource.ResourceGroup; keyspaceId: number | undefined } {
  const init = read('the body', GROUP, value) as resource.ResourceGroupInit;
  const keyspace = isObject(value) ? value['keyspace_id'] : undefined;
  const keyspaceId = isObject(keyspace) ? Number(keyspace['value'] ?? 0) : undefined;
  return { group: resource.ResourceGroup.decode(resource.ResourceGroup.encode(init)), keyspaceId };
}

/** Omits zero and empty fields, as Go's JSON encoder does. */
function shown(message: object): Json {
  const fields = Object.entries(message).map(([name, value]) => {
    const isMessage = isObject(value) && !(value instanceof Uint8Array);
    return [snakeCase(name), isMessage ? shown(value) : typeof value === 'bigint' ? Number(value) : value] as const;
  });
  return Object.fromEntries(
    fields.filter(([, value]) => value !== undefined && value !== 0 && value !== '' && !isEmptyList(value)),
  );
}

export function jsonOfGroup(group: resource.ResourceGroupInit): Json {
  const { settings, tokens = 0 } = group.rUSettings?.rU ?? {};
  const { fillRate = 0, burstLimit = 0 } = settings ?? {};
  const { runawaySettings, backgroundSettings, rUStats } = group;
  return {
    name: group.name ?? '',
    mode: group.mode ?? 0,
    priority: group.priority ?? 0,
    r_u_settings: { r_u: { settings: { fill_rate: fillRate, burst_limit: burstLimit }, state: { tokens } } },
    ...(runawaySettings && { runaway_settings: shown(runawaySettings) }),
    ...(backgroundSettings && { background_settings: shown(backgroundSettings) }),
    ...(rUStats && { ru_consumption: shown(rUStats) }),
  };
}

function isEmptyList(value: unknown): boolean {
  return Array.isArray(value) && value.length === 0;
}

function camelCase(name: string): string {
  return name.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());
}

function snakeCase(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}
