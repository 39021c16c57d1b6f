/** Functions for IP addresses and UUIDs. */
// biome-ignore lint/style/noRestrictedImports: these functions only parse strings and open no sockets
import { isIPv4, isIPv6 } from 'node:net';
import type { EvalContext } from '@tessera/datum/context';
import type { Decimal } from '@tessera/datum/decimal';
import { decimalOfInt } from '@tessera/datum/decimal-conversion';
import { roundDecimal, shiftDecimal } from '@tessera/datum/decimal-rounding';
import type { Span } from '@tessera/datum/span';
import { define, defineWithNulls, type FunctionDefinition, type FunctionTable } from '../expression/function.ts';

const V4_BYTES = 4;
const V6_BYTES = 16;
const V6_GROUPS = 8;
const DOT = 0x2e;

/** An address with fewer than four parts is a class A, B or C network and a host. Returns NULL if it is invalid. */
function inetAton({ bytes, start, end }: Span): number | null {
  let network = 0;
  let part = 0;
  for (let at = start, unit = 2 ** 24; at < end; at++) {
    const digit = (bytes[at] as number) - 0x30;
    if (bytes[at] === DOT && unit > 1 && at < end - 1) {
      network += part * unit;
      unit /= 256;
      part = 0;
    } else if (digit < 0 || digit > 9 || (part = 10 * part + digit) > 255) return null;
  }
  return start === end ? null : network + part;
}

function bytesOfV4(text: string): number[] {
  return text.split('.').map(Number);
}

function bytesOfV6(text: string): number[] {
  const last = text.slice(text.lastIndexOf(':') + 1);
  const tail = isIPv4(last) ? bytesOfV4(last) : [];
  const hex = isIPv4(last) ? text.slice(0, -last.length).replace(/([^:]):$/, '$1') : text;
  const [before = [], after = []] = hex.split('::').map((half) => half.split(':').filter((group) => group !== ''));
  const missing = V6_GROUPS - tail.length / 2 - before.length - after.length;
  const groups = [...before, ...Array.from({ length: missing }, () => '0'), ...after];
  return [
    ...groups.map((group) => Number.parseInt(group, 16)).flatMap((group) => [group >>> 8, group & 0xff]),
    ...tail,
  ];
}

function inet6Aton(text: string): Uint8Array | null {
  // An address with a zone index has no binary form.
  if (isIPv6(text) && !text.includes('%')) return Uint8Array.from(bytesOfV6(text));
  return isIPv4(text) ? Uint8Array.from(bytesOfV4(text)) : null;
}

/** Omits the longest run of at least two zero groups, or the first if several are equally long. */
function textOfV6(bytes: Uint8Array): string {
  const groups = Array.from(
    { length: V6_GROUPS },
    (_, i) => ((bytes[2 * i] as number) << 8) | (bytes[2 * i + 1] as number),
  );
  if (groups.slice(0, 5).every((group) => group === 0) && groups[5] === 0xffff) {
    return `::ffff:${bytes.subarray(12).join('.')}`;
  }
  let start = 0;
  let length = 0;
  for (let from = 0; from < V6_GROUPS; from++) {
    let to = from;
    while (groups[to] === 0) to++;
    if (to - from > length) [start, length] = [from, to - from];
  }
  const hex = (some: readonly number[]): string => some.map((group) => group.toString(16)).join(':');
  return length < 2 ? hex(groups) : `${hex(groups.slice(0, start))}::${hex(groups.slice(start + length))}`;
}

function inet6Ntoa(bytes: Uint8Array): string | null {
  if (bytes.length === V6_BYTES) return textOfV6(bytes);
  return bytes.length === V4_BYTES ? bytes.join('.') : null;
}

/** Defines a predicate that is false for NULL. */
function test(isRight: (text: Span) => boolean): FunctionDefinition {
  return defineWithNulls(['Bytes'], 'Int', () => (_, text) => text !== null && isRight(text));
}

function hasPrefix(text: Span, last: number): boolean {
  return text.length === V6_BYTES && text.view().every((byte, i) => i >= 12 || byte === (i < 10 ? 0 : last));
}

/** The time from the UUID epoch, 1582-10-15, to 1970 in units of 100 ns. */
const UUID_EPOCH = 0x01b2_1dd2_1381_4000n;

/** Returns a version 1 UUID with a random node ID. */
function uuid({ config }: EvalContext): string {
  const time = BigInt(Math.trunc(config.nowMs() * 10_000)) + UUID_EPOCH;
  const clock = (config.randomU32() & 0x3fff) | 0x8000;
  const node = (BigInt(config.randomU32()) << 16n) | BigInt(config.randomU32() & 0xffff) | (1n << 40n);
  const hex = (value: bigint, digits: number): string => value.toString(16).padStart(digits, '0');
  const high = (time >> 48n) | 0x1000n;
  return [
    hex(time & 0xffff_ffffn, 8),
    hex((time >> 32n) & 0xffffn, 4),
    hex(high, 4),
    hex(BigInt(clock), 4),
    hex(node, 12),
  ].join('-');
}

const UUID = /^([\da-f]{8})-?([\da-f]{4})-?([\da-f]{4})-?[\da-f]{4}-?[\da-f]{12}$/i;

/** Returns the 32 hexadecimal digits of a UUID, or undefined if it is invalid. */
function digitsOfUuid(text: string): string | undefined {
  const plain = text.replace(/^urn:uuid:/i, '').replace(/^\{(.*)\}$/, '$1');
  const isSplit = plain.includes('-');
  return UUID.test(plain) && (!isSplit || plain.split('-').length === 5) ? plain.replaceAll('-', '') : undefined;
}

const versionOf = (digits: string): number => Number.parseInt(digits[12] as string, 16);

/** Returns the Unix time in microseconds. A time before 1970 wraps around to a very large value. */
function sinceEpoch(ticks: string): bigint {
  return BigInt.asUintN(64, BigInt(ticks) - UUID_EPOCH) / 10n;
}

/** Returns the Unix time in seconds, or NULL for a UUID version that has no timestamp. */
function uuidTime(text: string): Decimal | null {
  const digits = digitsOfUuid(text);
  if (digits === undefined) return null;
  const part = (from: number, to: number): string => digits.slice(from, to);
  const times: Readonly<Record<number, () => bigint>> = {
    1: () => sinceEpoch(`0x${part(13, 16)}${part(8, 12)}${part(0, 8)}`),
    6: () => sinceEpoch(`0x${part(0, 12)}${part(13, 16)}`),
    7: () => BigInt(`0x${part(0, 12)}`) * 1000n,
  };
  const micros = times[versionOf(digits)]?.();
  if (micros === undefined) return null;
  return roundDecimal(shiftDecimal(decimalOfInt(micros), -6).value, 6, 'truncate').value;
}

export const networkFunctions: FunctionTable = {
  InetAton: define(['Bytes'], 'Int', (_, text) => inetAton(text)),
  InetNtoa: define(['Int'], 'Bytes', (context, value) => {
    if (typeof value === 'bigint' || value >>> 0 !== value) return null;
    const out = context.newValue().digits(value >>> 24);
    for (let shift = 16; shift >= 0; shift -= 8) out.text('.').digits((value >>> shift) & 0xff);
    return out;
  }),
  Inet6Aton: define(['Bytes'], 'Bytes', (_, text) => inet6Aton(text.toString())),
  Inet6Ntoa: define(['Bytes'], 'Bytes', (_, text) => inet6Ntoa(text.view())),
  IsIPv4: test((text) => isIPv4(text.toString())),
  IsIPv6: test((text) => isIPv6(text.toString()) && !text.view().includes(0x25)),
  IsIPv4Compat: test((text) => hasPrefix(text, 0)),
  IsIPv4Mapped: test((text) => hasPrefix(text, 0xff)),
  UUID: define([], 'Bytes', uuid),
  UUIDVersion: define(['Bytes'], 'Int', (_, text) => {
    const digits = digitsOfUuid(text.toString());
    return digits === undefined ? null : versionOf(digits);
  }),
  UUIDTimestamp: define(['Bytes'], 'Decimal', (_, text) => uuidTime(text.toString())),
};
