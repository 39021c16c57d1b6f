/** `tessera migrate pd`: replaces TiKV's PD with Tessera's, or back. */
import { silentLogger, TesseraError, visible } from '@tessera/base';
import { createNodeEnv } from '@tessera/env/node';
import { GrpcClient } from '@tessera/grpc';
import { parseEndpoint } from '@tessera/pd-client';
import { PdHttpClient } from '@tessera/pd-client/http';
import { type Connect, PdSwitchover, type PreflightFinding, revertPd } from '@tessera/switchover';
import { Command } from 'commander';
import { stopOnSignal } from '../bulk/database.ts';
import {
  addConnectionOptions,
  addCredentialOptions,
  applyProfile,
  type CredentialFlags,
} from '../common/connection-options.ts';
import { UsageError } from '../common/failure.ts';
import { parseEndpoints } from '../common/options.ts';
import { print, terminal } from '../common/terminal.ts';
import { tlsOptions, tokenOf } from '../ctl/session.ts';
import { stopCommandOf } from './stop-command.ts';

/** A response has up to 2,000 keys of PD. */
const MESSAGE_BYTES = 1 << 30;
const HTTP_TIMEOUT_MS = 10_000;

interface MoveFlags extends CredentialFlags {
  readonly successor: string;
}

export function migratePdCommand(): Command {
  const command = new Command('pd').description(
    "replace TiKV's PD with Tessera's after the stores have moved, or back",
  );
  const add = (name: string, description: string): Command =>
    addCredentialOptions(command.command(name).description(description))
      .requiredOption('--successor <endpoint>', 'peer address of any member that was started with "pd --take-over"')
      .hook('preAction', (_, action) => applyProfile(action));
  add('check', 'rehearse the move without changing anything, and name what does not carry over')
    .option('--stop-command <command>', 'the stop command of "run", which is checked without stopping anything')
    .action((flags: MoveFlags & { readonly stopCommand?: string }) => {
      const stop = flags.stopCommand === undefined ? undefined : stopCommandOf(flags.stopCommand);
      return withMove(flags, async (move) => {
        await move.check(stop);
        print('PD is ready to move; its config files, running operators and statistics will not carry over');
      });
    });
  add('run', "fence TiKV's PD, copy its state, stop it, and wait until Tessera's PD serves; also resumes a move")
    .requiredOption(
      '--stop-command <command>',
      "shell command that kills all members of TiKV's PD; {signal} in it becomes 0 for a trial before the commit, and then 9",
    )
    .action((flags: MoveFlags & { readonly stopCommand: string }) => {
      const stop = stopCommandOf(flags.stopCommand);
      return withMove(flags, (move) => move.run(stop));
    });
  addConnectionOptions(command.command('revert'))
    .description("retire Tessera's PD, and write its state into an empty PD of TiKV; TiDB and TiCDC must be stopped")
    .requiredOption('--into <endpoint>', "client address of TiKV's PD, which was started with an empty data directory")
    .option('--check', 'only name what does not carry over, and change nothing')
    .action(revert);
  return command;
}

function warn({ check, message }: PreflightFinding): void {
  terminal.err(`warning: [${check}] ${visible(message)}\n`);
}

function revert(
  flags: CredentialFlags & { readonly pd: string; readonly into: string; readonly check?: boolean },
): Promise<void> {
  return withConnections(flags, (connect, { network }) => {
    const readConfig = async (endpoint: string): Promise<Record<string, unknown>> => {
      const options = { tls: tlsOptions(flags), token: tokenOf(flags), timeoutMs: HTTP_TIMEOUT_MS };
      const http = new PdHttpClient(network, [endpoint], () => options);
      const { status, text } = await http.request('GET', '/pd/api/v1/config');
      if (status === 200) return JSON.parse(text);
      throw new TesseraError(
        'CLI:PdRefused',
        `cannot read the settings of the PD at ${endpoint}: ${text}. Run the command again`,
      );
    };
    const { pd, into, check: isCheck } = flags;
    return revertPd({
      connect,
      readConfig,
      endpoints: parseEndpoints(pd),
      into,
      isCheck,
      onFinding: warn,
      onStep: print,
    });
  });
}

function withMove(flags: MoveFlags, action: (move: PdSwitchover) => Promise<void>): Promise<void> {
  const signal = stopOnSignal('run the same command again, at once if the move was committed');
  return withConnections(flags, (connect, { clock }) =>
    action(
      new PdSwitchover({
        clock,
        connect,
        signal,
        successor: flags.successor,
        onStep: (message) => print(visible(message)),
        onFinding: warn,
      }),
    ),
  );
}

async function withConnections(
  flags: CredentialFlags,
  action: (connect: Connect, env: ReturnType<typeof createNodeEnv>) => Promise<void>,
): Promise<void> {
  const env = createNodeEnv({ log: silentLogger });
  const limits = { receiveMessageBytes: MESSAGE_BYTES };
  const options = { ...env, tls: tlsOptions(flags), token: tokenOf(flags), limits, backoffMaxMs: 200 };
  const channels = new Map<string, GrpcClient>();
  const connect = (url: string): GrpcClient => {
    const endpoint = parseEndpoint(url);
    if (endpoint === undefined) throw new UsageError(`expected host:port or a URL, got ${JSON.stringify(url)}`);
    const channel = channels.get(endpoint.address) ?? new GrpcClient({ ...options, ...endpoint });
    channels.set(endpoint.address, channel);
    return channel;
  };
  try {
    await action(connect, env);
  } finally {
    for (const channel of channels.values()) channel.close();
  }
}
