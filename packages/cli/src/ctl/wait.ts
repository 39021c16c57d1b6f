/**
 * `ctl wait`: the check between two restarts. PD learns only after tens of seconds that a store is down, and after minutes
 * that its replicas are, so each server is asked directly.
 */

import { setTimeout } from 'node:timers/promises';
import { describeError, TesseraError } from '@tessera/base';
import { NOT_BOOTSTRAPPED } from '@tessera/codec/error-texts';
import { GrpcClient } from '@tessera/grpc';
import { parseEndpoint } from '@tessera/pd-client';
import { Health, HealthCheckResponse_ServingStatus } from '@tessera/proto/grpc.health.v1';
import type { Command } from 'commander';
import { UsageError } from '../common/failure.ts';
import { parseCount } from '../common/options.ts';
import { terminal } from '../common/terminal.ts';
import { ApiCommand, type PdApi } from './pd-api.ts';
import { timeoutOf, tlsOptions } from './session.ts';

const POLL_MS = 1000;
const DAY_SECONDS = 86_400;
/** The HTTP statuses for missing or insufficient credentials, which waiting does not correct. */
const DENIED: readonly unknown[] = [401, 403];

interface Member {
  readonly name: string;
  readonly client_urls?: readonly string[];
  /** Whether the leader is in contact with it. */
  readonly health: boolean;
}

export function waitCommand(): Command {
  return new ApiCommand('wait')
    .description(
      'wait until all stores and PD members serve and no replica is down or lagging; run it between restarts',
    )
    .option('--limit <seconds>', 'fail after this time', parseCount(DAY_SECONDS), 600)
    .apiAction(async (api, { limit }: { readonly limit: number }) => {
      const endMs = performance.now() + limit * 1000;
      for (let shown = ''; ; await setTimeout(POLL_MS)) {
        const missing = (await obstacles(api).catch(pdObstacle)).join(', ');
        if (missing === '') return api.report('all servers are ready');
        if (performance.now() >= endMs)
          throw new TesseraError('CLI:Unhealthy', `after ${limit} s, still waiting for ${missing}`);
        if (missing !== shown) terminal.err(`waiting for ${missing}\n`);
        shown = missing;
      }
    });
}

function pdObstacle(error: unknown): string[] {
  if (error instanceof UsageError || !(error instanceof TesseraError) || DENIED.includes(error.details?.['status']))
    throw error;
  return [NOT_BOOTSTRAPPED.isIn(error.message) ? 'the first store' : `PD (${describeError(error)})`];
}

async function obstacles(api: PdApi): Promise<string[]> {
  const members = await api.get<Member[]>('/health');
  const stores = await api.stores();
  const probes = [
    ...members.map(({ name, client_urls: [url = ''] = [], health }) =>
      health ? probe(api, `the PD member ${name}`, url) : [`the PD member ${name}`],
    ),
    ...stores.map(({ id, address }) => probe(api, `store ${id}`, address)),
  ];
  const found = (await Promise.all(probes)).flat();
  if (found.length > 0) return found;
  for (const state of ['down', 'pending']) {
    const { count } = await api.get<{ count: number }>(`/regions/check/${state}-peer`);
    if (count > 0) return [`the regions that "ctl region check ${state}-peer" lists`];
  }
  return [];
}

/** Returns the server with a reason, unless it serves. */
async function probe({ target: { env, options } }: PdApi, server: string, address: string): Promise<string[]> {
  const endpoint = parseEndpoint(address);
  if (endpoint === undefined) return [`${server} (its address is invalid)`];
  const client = new GrpcClient({ ...env, host: endpoint.host, port: endpoint.port, tls: tlsOptions(options) });
  try {
    const { status } = await client.unary(Health.Check, {}, { timeoutMs: timeoutOf(options) });
    return status === HealthCheckResponse_ServingStatus.SERVING ? [] : [`${server} (it is starting or stopping)`];
  } catch (error) {
    return [`${server} (${describeError(error)})`];
  } finally {
    client.close();
  }
}
