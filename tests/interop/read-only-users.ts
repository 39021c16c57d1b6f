/**
 * The official Go and Rust clients resolve the locks of crashed clients as a user who may only read `bank/`. They
 * authenticate with a client certificate, because their transaction APIs cannot send a token.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { must, silentLogger, toHex, utf8 } from '@tessera/base';
import { connect } from '@tessera/client';
import { encodeBytes } from '@tessera/codec';
import { createNodeEnv } from '@tessera/env/node';
import { GrpcClient } from '@tessera/grpc';
import { PD } from '@tessera/proto/pdpb';
import {
  PREWRITE_ORDERS,
  PROTOCOLS,
  type Protocol,
  ScriptedTxn,
  type TxnCluster,
} from '../../sim/rights/scripted-txn.ts';
import { killAll, Program } from '../integration/program.ts';
import { TestAuthority } from '../support/certificates.ts';
import { runProgram } from './clients.ts';
import { mustRun, works } from './command.ts';
import { BUILD_TIMEOUT_MS, CACHE, type CaseResult, type ScenarioSuite } from './suite.ts';

const TTL_MS = 1000;
const GO_PROGRAM = join(CACHE, 'go-reader');
const RUST_TARGET = join(CACHE, 'rust-target');

export const READ_ONLY_USERS: readonly ScenarioSuite[] = [
  {
    name: 'client-go-read-only',
    missing: () => (works('go', 'version') ? undefined : 'Go is not installed'),
    async prepare() {
      const cwd = join(import.meta.dirname, 'go');
      await mustRun('go', ['build', '-o', GO_PROGRAM, './reader'], { cwd, timeoutMs: BUILD_TIMEOUT_MS });
    },
    run: () => readAfterCrashes(GO_PROGRAM, () => true),
  },
  {
    name: 'client-rust-read-only',
    missing: () => (works('cargo', '--version') ? undefined : 'Rust is not installed'),
    async prepare() {
      const options = { cwd: join(import.meta.dirname, 'rust'), env: { CARGO_TARGET_DIR: RUST_TARGET } };
      const args = ['build', '--locked', '--quiet', '--bin', 'interop-rust-reader'];
      await mustRun('cargo', args, { ...options, timeoutMs: BUILD_TIMEOUT_MS });
    },
    run: () => readAfterCrashes(join(RUST_TARGET, 'debug', 'interop-rust-reader'), isResolvableInRust),
  },
];

/**
 * Selects the crashes that a client is tested with. `prewritten` has the indexes of the keys; the primary has index 0.
 */
type Selection = (protocol: Protocol, prewritten: readonly number[]) => boolean;

/**
 * Even with all rights, tikv-client 0.4.0 cannot resolve a lock whose primary key is missing, or an async commit that
 * has fallen back to two-phase commit. It also does not check whether an async commit is complete.
 */
function isResolvableInRust(protocol: Protocol, prewritten: readonly number[]): boolean {
  if (protocol === 'async with fallback') return false;
  if (protocol.endsWith('async')) return prewritten.length === 3;
  return protocol === 'pessimistic' || prewritten.includes(0);
}

async function readAfterCrashes(program: string, isSelected: Selection): Promise<CaseResult[]> {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-interop-users-'));
  const file = (name: string, content: string | Uint8Array = ''): string => {
    writeFileSync(join(directory, name), content);
    return join(directory, name);
  };
  try {
    const authority = await TestAuthority.create();
    const [server, reader] = [await authority.issue('server'), await authority.issue('reader')];
    const ca = file('ca.pem', server.ca);
    const security = `cert-path = "${file('server.pem', server.cert)}"
      key-path = "${file('server.key', server.key)}"
      users = true
      cluster-cn = ["server"]`;
    const pd = new Program([
      'pd',
      '--client-urls',
      'https://127.0.0.1:0',
      '--peer-urls',
      'https://127.0.0.1:0',
      ...[
        '--data-dir',
        join(directory, 'pd'),
        '--config',
        file('pd.toml', `[security]\ncacert-path = "${ca}"\n${security}`),
      ],
    ]);
    const [, pdAddress = ''] = await pd.waitFor(/^ready: pd https:\/\/([\d.:]+), /m);
    const store = new Program([
      'store',
      '--pd',
      `https://${pdAddress}`,
      '--addr',
      '127.0.0.1:0',
      '--status-addr',
      '127.0.0.1:0',
      ...[
        '--data-dir',
        join(directory, 'store'),
        '--config',
        file('store.toml', `[security]\nca-path = "${ca}"\n${security}`),
      ],
    ]);
    await store.waitFor(/^ready: store 1 /m);

    const env = createNodeEnv({ log: silentLogger });
    const tls = { material: () => server };
    const user = { name: 'reader', grants: [{ role: 'read', prefix: toHex(utf8('bank/')) }], common_names: ['reader'] };
    await env.network.request(`https://${pdAddress}/pd/api/v1/users`, {
      method: 'POST',
      body: JSON.stringify(user),
      tls,
    });
    await using client = await connect({ pdEndpoints: [pdAddress], tls });
    const splitKeys = ['bank/m', 'vault/'].map((key) => encodeBytes(utf8(key)));
    await client.pd.call(PD.SplitRegions, { splitKeys, retryLimit: 5 });
    const [host = '', port] = (await client.pd.getStore(1)).store.address.split(':');
    const channel = new GrpcClient({ ...env, host, port: Number(port), tls });
    const cluster: TxnCluster = {
      client,
      sleep,
      storeChannel: () => channel,
      async contextOf(key) {
        const { region } = must(await client.pd.getRegion(encodeBytes(key)), 'PD knows all regions');
        return { regionId: region.id, regionEpoch: region.regionEpoch, peer: region.peers[0] };
      },
    };
    const expectations = await crashAfterEachStep(cluster, isSelected).finally(() => channel.close());
    await sleep(2 * TTL_MS);
    const identity = [ca, file('reader.pem', reader.cert), file('reader.key', reader.key)];
    return await runProgram(program, [pdAddress, ...identity, ...expectations], false);
  } finally {
    killAll();
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Returns `KEY=VALUE` for each readable key of each transaction. */
async function crashAfterEachStep(cluster: TxnCluster, isSelected: Selection): Promise<string[]> {
  const expectations: string[] = [];
  for (const protocol of PROTOCOLS) {
    for (const order of PREWRITE_ORDERS) {
      // Each of the three keys is locked if the transaction is pessimistic, then prewritten, then committed.
      const lockSteps = protocol.startsWith('pessimistic') ? 3 : 0;
      for (let done = 1; done < lockSteps + 6; done++) {
        if (!isSelected(protocol, order.slice(0, Math.max(0, done - lockSteps)))) continue;
        const name = `${protocol.replaceAll(' ', '-')}-order-${order.join('')}-step-${done}`;
        const txn = new ScriptedTxn(cluster, name, protocol, await cluster.client.pd.getTimestamp(), TTL_MS, order);
        for (const step of txn.steps.slice(0, done)) await step();
        for (const key of txn.keys.slice(1)) expectations.push(`${key}=${txn.isCommitted ? 'written' : ''}`);
      }
    }
  }
  return expectations;
}
