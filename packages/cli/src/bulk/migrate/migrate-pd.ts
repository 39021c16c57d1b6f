/** `tessera migrate pd`: replaces TiKV's PD with Tessera's, or back. */
import { spawn } from 'node:child_process';
import { silentLogger } from '@tessera/base';
import { createNodeEnv } from '@tessera/env/node';
import { GrpcClient } from '@tessera/grpc';
import { type Connect, PdMove, revertPd } from '@tessera/pd/takeover';
import { parseEndpoint } from '@tessera/pd-client';
import { Command } from 'commander';
import {
  addConnectionOptions,
  addCredentialOptions,
  applyProfile,
  type CredentialFlags,
} from '../../common/connection-options.ts';
import { UsageError } from '../../common/failure.ts';
import { parseEndpoints } from '../../common/options.ts';
import { print, terminal, visible } from '../../common/terminal.ts';
import { tlsOptions, tokenOf } from '../../ctl/session.ts';
import { stopOnSignal } from '../database.ts';

/** A response has up to 2,000 keys of PD. */
const MESSAGE_BYTES = 1 << 30;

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
  add('check', 'rehearse the move without changing anything, and name what does not carry over').action(
    (flags: MoveFlags) =>
      withMove(flags, async (move) => {
        await move.check();
        print('PD is ready to move; its config files, running operators and statistics will not carry over');
      }),
  );
  add('run', "fence TiKV's PD, copy its state, stop it, and wait until Tessera's PD serves; also resumes a move")
    .requiredOption('--stop-command <command>', "shell command that kills all members of TiKV's PD")
    .action((flags: MoveFlags & { readonly stopCommand: string }) => {
      if (flags.stopCommand.trim() === '') throw new UsageError('--stop-command must not be empty');
      return withMove(flags, (move) => move.run(() => runInShell(flags.stopCommand)));
    });
  addConnectionOptions(command.command('revert'))
    .description("retire Tessera's PD, and write its state into an empty PD of TiKV; TiDB and TiCDC must be stopped")
    .requiredOption('--into <endpoint>', "client address of TiKV's PD, which was started with an empty data directory")
    .action((flags: CredentialFlags & { readonly pd: string; readonly into: string }) =>
      withConnections(flags, (connect) => revertPd(connect, parseEndpoints(flags.pd), flags.into, print)),
    );
  return command;
}

function withMove(flags: MoveFlags, action: (move: PdMove) => Promise<void>): Promise<void> {
  const signal = stopOnSignal('run the same command again, at once if the move was committed');
  return withConnections(flags, (connect, clock) =>
    action(
      new PdMove({
        clock,
        connect,
        signal,
        successor: flags.successor,
        onStep: (message) => print(visible(message)),
        onFinding: ({ check, message }) => terminal.err(`warning: [${check}] ${visible(message)}\n`),
      }),
    ),
  );
}

async function withConnections(
  flags: CredentialFlags,
  action: (connect: Connect, clock: ReturnType<typeof createNodeEnv>['clock']) => Promise<void>,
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
    await action(connect, env.clock);
  } finally {
    for (const channel of channels.values()) channel.close();
  }
}

function runInShell(command: string): Promise<void> {
  return new Promise((resolve, reject) => {
    spawn(command, { shell: true, stdio: 'inherit' })
      .on('error', reject)
      .on('exit', (code, signal) =>
        code === 0 ? resolve() : reject(new Error(`the stop command ended with ${signal ?? `code ${code}`}`)),
      );
  });
}
