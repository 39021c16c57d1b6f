/** `tessera console`: serves the web console for the directory of an embedded database. */
import { Command } from 'commander';
import { openDirectory } from '../common/open-directory.ts';
import { parsePort, storeConfigOption } from '../common/options.ts';
import { stopSignal } from '../common/signals.ts';
import { print } from '../common/terminal.ts';

interface ConsoleFlags {
  readonly port?: number;
  readonly host?: string;
  readonly allowedHosts?: string;
  readonly storeConfig?: string;
}

export function consoleCommand(): Command {
  return new Command('console')
    .description('Serve the web console for an embedded database.')
    .argument('<directory>', 'the directory of an embedded database')
    .option('--port <port>', 'port to listen on; 0 selects a free one (default: 2389)', parsePort)
    .option('--host <address>', 'address to listen on; the console has no TLS (default: 127.0.0.1)')
    .option('--allowed-hosts <names>', 'comma-separated host names that browsers may use besides localhost')
    .addOption(storeConfigOption())
    .action(runConsole);
}

async function runConsole(directory: string, { port, host, allowedHosts, storeConfig }: ConsoleFlags): Promise<void> {
  const stopped = Promise.withResolvers<Error | undefined>();
  void stopSignal().then(() => stopped.resolve(undefined));
  const onListening = (url: string): void => print(`ready: console ${url}`);
  await using _db = await openDirectory(directory, {
    advice: 'check the path; the console of a cluster is at http://PD_ADDRESS/dashboard',
    console: { port, host, allowedHosts: allowedHosts?.split(','), onListening },
    storeConfigFile: storeConfig,
    onFailure: stopped.resolve,
  });
  const failure = await stopped.promise;
  if (failure !== undefined) throw failure;
}
