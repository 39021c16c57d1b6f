/**
 * Starts the PD of a playground. A single member runs in this process. Several members run in child processes, so that
 * the user can kill the leader.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { parsePdConfig } from '@tessera/pd';
import { createPd } from '@tessera/pd-services';
import { directoryFault } from './playground-directory.ts';
import type { Playground } from './playground-flags.ts';
import { freePort, onFreePorts, someFreePort } from './ports.ts';
import { ServerProcess } from './server-process.ts';

export interface PlaygroundMember {
  readonly name: string;
  /** `host:port`. */
  readonly address: string;
  /** Undefined if the member runs in this process. */
  readonly server: ServerProcess | undefined;
}

export interface PlaygroundPd {
  readonly members: readonly PlaygroundMember[];
  /** For an in-process member, resolves if it stops on its own. */
  readonly stopped: Promise<Error | undefined> | undefined;
  close(): Promise<void>;
}

const READY = /^ready: pd (?:https?:\/\/)?(\S+), cluster (\d+)$/m;

export async function startPlacementDriver(playground: Playground): Promise<PlaygroundPd> {
  const { flags, dataDir } = playground;
  try {
    return await (flags.pds === 1 ? startHere(playground) : startMembers(playground));
  } catch (error) {
    throw directoryFault(error, dataDir);
  }
}

function startHere({ env, flags, dataDir, isNamed }: Playground): Promise<PlaygroundPd> {
  const { host } = flags;
  return onFreePorts(isNamed('pdPort'), async () => {
    const port = isNamed('pdPort') ? flags.pdPort : await freePort(host, flags.pdPort);
    const urls = { 'client-urls': `http://${host}:${port}`, 'peer-urls': `http://${host}:0` };
    const pd = await createPd(env, parsePdConfig('', { name: 'pd', 'data-dir': join(dataDir, 'pd'), ...urls }), {
      marksSnapshots: true,
    });
    const address = pd.clientUrl.replace(/^https?:\/\//, '');
    return {
      members: [{ name: 'pd', address, server: undefined }],
      stopped: pd.stopped,
      close: () => pd.close(),
    };
  });
}

interface MemberAddress {
  readonly name: string;
  readonly directory: string;
  readonly clientUrl: string;
  readonly peerUrl: string;
}

async function startMembers(playground: Playground): Promise<PlaygroundPd> {
  const { isNamed, signal } = playground;
  return await onFreePorts(isNamed('pdPort') && playground.flags.pdPort !== 0, async () => {
    const places = await assignAddresses(playground);
    const stopping = new AbortController();
    const either = AbortSignal.any([signal, stopping.signal]);
    const starts = places.map((place) => startMember(playground, place, places, either));
    const results = await Promise.allSettled(starts);
    const close = async (): Promise<void> => {
      stopping.abort();
      await Promise.all(results.map((result) => result.status === 'fulfilled' && result.value.server?.stop()));
    };
    const failure = results.find((result) => result.status === 'rejected');
    if (failure === undefined) return { members: await Promise.all(starts), stopped: undefined, close };
    await close();
    throw failure.reason;
  });
}

async function assignAddresses({ flags, dataDir }: Playground): Promise<MemberAddress[]> {
  const { host, pdPort } = flags;
  const taken = new Set<number>();
  const next = async (wanted: number): Promise<number> => {
    let port = 0;
    do port = await (wanted === 0 ? someFreePort(host) : freePort(host, wanted));
    while (taken.has(port));
    taken.add(port);
    return port;
  };
  const places: MemberAddress[] = [];
  for (let i = 0; i < flags.pds; i++) {
    // As in TiKV's documentation, 2379 is for clients and 2380 for peers. Each further member adds 10.
    const clientPort = await next(pdPort === 0 ? 0 : pdPort + 10 * i);
    const peerPort = await next(pdPort === 0 ? 0 : clientPort + 1);
    const name = i === 0 ? 'pd' : `pd-${i + 1}`;
    const [clientUrl, peerUrl] = [`http://${host}:${clientPort}`, `http://${host}:${peerPort}`];
    places.push({ name, directory: join(dataDir, name), clientUrl, peerUrl });
  }
  return places;
}

async function startMember(
  { flags }: Playground,
  place: MemberAddress,
  places: readonly MemberAddress[],
  signal: AbortSignal,
): Promise<PlaygroundMember> {
  const { name, directory, clientUrl, peerUrl } = place;
  const [first] = places as [MemberAddress];
  // When a one-member playground is restarted with more members, the new members join the existing one.
  const grows = existsSync(first.directory) && !existsSync((places[1] as MemberAddress).directory);
  const initial = places.map((one) => `${one.name}=${one.peerUrl}`).join(',');
  const how = grows ? (place === first ? [] : ['--join', first.clientUrl]) : ['--initial-cluster', initial];
  const args = [
    'pd',
    '--name',
    name,
    '--data-dir',
    directory,
    '--client-urls',
    clientUrl,
    '--peer-urls',
    peerUrl,
    ...how,
    '-L',
    flags.logLevel,
  ];
  if (flags.logFile !== undefined) args.push('--log-file', `${flags.logFile}.${name}`);
  const server = await ServerProcess.start({ args, ready: READY, what: `the placement driver ${name}`, signal });
  return { name, address: server.readyMatch[1] ?? '', server };
}
