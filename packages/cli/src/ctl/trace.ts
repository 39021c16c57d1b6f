/** `ctl trace`: runs one operation and prints the server-side latency breakdown of each of its requests. */

import { setTimeout } from 'node:timers/promises';
import { EMPTY_BYTES, plural } from '@tessera/base';
import type { Client, RequestTrace } from '@tessera/client';
import { Command } from 'commander';
import { UsageError } from '../common/failure.ts';
import { json, print } from '../common/terminal.ts';
import { type KeyForm, readKey, readValue, withKeyForm } from './key-text.ts';
import { table } from './listing.ts';
import { isJson, withClient } from './session.ts';

/**
 * A store sends a trace just after the response, and a transaction sends its last requests after it has returned. The
 * command therefore waits until no new trace has arrived for this long.
 */
const QUIET_MS = 100;
const TRACE_WAIT_MS_MAX = 2000;

interface TraceOptions extends KeyForm {
  readonly txn?: boolean;
}

const OPERATIONS = ['get', 'put', 'delete'] as const;
type Operation = (typeof OPERATIONS)[number];
type Pair = readonly [key: Uint8Array, value: Uint8Array];

/** Parses the arguments: alternating keys and values for `put`, and only keys otherwise. */
async function pairsOf(what: Operation, texts: readonly string[], options: TraceOptions): Promise<readonly Pair[]> {
  if (texts.filter((text) => text === '-').length > 1) {
    throw new UsageError('only one of the keys and values can come from standard input');
  }
  if (what !== 'put') {
    return await Promise.all(texts.map(async (text): Promise<Pair> => [await readKey(text, options), EMPTY_BYTES]));
  }
  if (texts.length % 2 !== 0) throw new UsageError('put takes a value for each key');
  const pairs: Pair[] = [];
  for (let i = 0; i < texts.length; i += 2) {
    pairs.push([await readKey(texts[i] ?? '', options), await readValue(texts[i + 1] ?? '', options)]);
  }
  return pairs;
}

async function runRaw({ raw }: Client, what: Operation, pairs: readonly Pair[]): Promise<void> {
  const keys = pairs.map(([key]) => key);
  const [[key, value] = [EMPTY_BYTES, EMPTY_BYTES]] = pairs;
  if (pairs.length === 1) await (what === 'put' ? raw.put(key, value) : raw[what](key));
  else if (what === 'put') await raw.batchPut(pairs);
  else await (what === 'get' ? raw.batchGet(keys) : raw.batchDelete(keys));
}

async function runTxn(client: Client, what: Operation, pairs: readonly Pair[]): Promise<void> {
  if (what === 'get') {
    const snapshot = await client.snapshot();
    const [[key] = [EMPTY_BYTES]] = pairs;
    await (pairs.length === 1 ? snapshot.get(key) : snapshot.batchGet(pairs.map(([each]) => each)));
    return;
  }
  await client.transaction(async (txn) => {
    for (const [key, value] of pairs) await (what === 'put' ? txn.put(key, value) : txn.delete(key));
  });
}

export function traceCommand(): Command {
  return withKeyForm(
    new Command('trace')
      .description('run one operation and show the server-side latency breakdown of each request')
      .argument('<operation>', `operation to trace: ${OPERATIONS.join(', ')}`)
      .argument('<keys...>', 'keys, or alternating keys and values for put; - reads one of them from standard input')
      .option('--txn', 'run the operation in a transaction instead of on raw keys'),
    'keys and values',
  ).action(async (operation: string, texts: readonly string[], options: TraceOptions, command: Command) => {
    const what = OPERATIONS.find((one) => one === operation);
    if (what === undefined)
      throw new UsageError(`unknown operation "${operation}": use one of ${OPERATIONS.join(', ')}`);
    const pairs = await pairsOf(what, texts, options);
    const traces: RequestTrace[] = [];
    const onTrace = (trace: RequestTrace): void => void traces.push(trace);
    await withClient(
      command,
      async (client, output) => {
        // The requests that detected the API version are not part of the operation.
        traces.length = 0;
        const startedMs = performance.now();
        await (options.txn === true ? runTxn : runRaw)(client, what, pairs);
        const tookMs = performance.now() - startedMs;
        await untilQuiet(traces);
        traces.sort((a, b) => a.timeMs - b.timeMs);
        if (isJson(output)) print(json(traces));
        else if (traces.length === 0) print('the stores returned no traces');
        else print(shownAll(traces, tookMs));
      },
      { onTrace, detectFor: options.txn === true ? 'transactional' : 'raw' },
    );
  });
}

async function untilQuiet(traces: readonly RequestTrace[]): Promise<void> {
  const startedMs = performance.now();
  for (let heard = -1; heard !== traces.length || traces.length === 0;) {
    if (performance.now() - startedMs > TRACE_WAIT_MS_MAX) return;
    heard = traces.length;
    await setTimeout(QUIET_MS);
  }
}

/** Formats the traces. Several requests are shown with their arrival times, which are subject to clock skew. */
function shownAll(traces: readonly RequestTrace[], tookMs: number): string {
  const [first] = traces;
  if (traces.length === 1 || first === undefined) return traces.map((trace) => shown(trace)).join('');
  const stores = new Set(traces.map(({ store }) => store)).size;
  const head = `${plural(traces.length, 'request')} to ${plural(stores, 'store')}, done after ${ms(tookMs)} ms`;
  return [head, ...traces.map((trace) => shown(trace, trace.timeMs - first.timeMs))].join('\n\n');
}

function shown({ command, store, durationMs, properties, parts }: RequestTrace, afterMs?: number): string {
  const about = Object.entries(properties).map(([name, value]) => `${name} ${value}`);
  if (afterMs !== undefined) about.unshift(`came after ${ms(afterMs)}`);
  const rows = parts.map((part) => [`  ${part.name}`, ms(part.beginMs), ms(part.durationMs)]);
  return `${[`${command} at ${store}: ${ms(durationMs)} ms`, ...about].join(', ')}\n${table(['  part', 'from ms', 'took ms'], rows)}`;
}

function ms(value: number): string {
  return value.toFixed(3);
}
