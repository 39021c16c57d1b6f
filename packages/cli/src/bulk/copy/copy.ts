/** `tessera copy`: a live copy of one database into another, and the commands that end it. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { CopyEvent, CopyMode, CopyResult } from '@tessera/backup/copy';
import { formatSize, plural, silentLogger, TesseraError } from '@tessera/base';
import type { Client } from '@tessera/client';
import type { ProfileOptions } from '@tessera/client/profile';
import { createNodeEnv } from '@tessera/env/node';
import { Command } from 'commander';
import { UsageError } from '../../common/failure.ts';
import { openDirectory } from '../../common/open-directory.ts';
import { timeText } from '../../common/point-in-time.ts';
import { json, print, printWarnings, terminal } from '../../common/terminal.ts';
import { bytesOf, VERIFY_RATE_HELP } from '../backup-storage.ts';
import { CONNECT_MS, stopOnSignal } from '../database.ts';
import { checkNewDatabase, warnIfInDatabase } from '../destination.ts';
import { progressBar } from '../progress.ts';

const LOCATION = 'a directory, a URL such as tessera://pd1:2379,pd2:2379, or the file of a connection profile';
const ENCRYPTION_HELP = 'TOML file with the encryption settings of';
const PLAINTEXT_ADVICE =
  'enable encryption on the target (for a directory, with --target-store-config), or pass --allow-plaintext';
const JSON_HELP = 'print the result as JSON';
/** How often a running copy prints its progress or its lag if standard error is not a terminal. */
const REPORT_MS = 10_000;

interface CopyFlags {
  readonly follow?: boolean;
  readonly repair?: boolean;
  readonly verifyRate?: string;
  readonly json?: boolean;
  readonly allowPlaintext?: boolean;
  readonly allowIncomplete?: boolean;
  readonly profile?: string;
  readonly storeConfig?: string;
  readonly targetStoreConfig?: string;
}

export function copyCommand(): Command {
  const cutover = withBothSides(new Command('cutover'))
    .description(
      'end a running copy: stop writes at the source, apply and verify its last changes, and open the target',
    )
    .action((source: string, target: string) => runCopy(source, target, 'cutover', flagsOf(cutover, ['repair'])));
  const copy = withBothSides(new Command('copy'))
    .description('copy a whole database into an empty one while it is in use; run it again to resume')
    .option('--follow', 'keep applying changes, and keep the target read-only until a cutover or a promotion')
    .option('--verify-rate <size>', `with --follow, the ${VERIFY_RATE_HELP}`)
    .action((source: string, target: string, flags: CopyFlags) =>
      runCopy(source, target, flags.follow === true ? 'follow' : 'snapshot', flags),
    );
  return copy.addCommand(statusCommand()).addCommand(cutover).addCommand(promoteCommand()).addCommand(reopenCommand());
}

function withBothSides(command: Command): Command {
  return command
    .argument('<source>', LOCATION)
    .argument('<target>', 'the same for the target')
    .option('--store-config <file>', `${ENCRYPTION_HELP} a source directory`)
    .option('--target-store-config <file>', `${ENCRYPTION_HELP} a target directory`)
    .option('--allow-plaintext', 'allow an unencrypted target for a source that is encrypted at rest')
    .option('--repair', 'overwrite the ranges in which a standby differs from the source, instead of stopping')
    .option('--json', JSON_HELP);
}

/** The parent command parses its options wherever they appear. */
function flagsOf(command: Command, accepted: readonly (keyof CopyFlags)[] = []): CopyFlags {
  const flags = command.optsWithGlobals<CopyFlags>();
  for (const [name, flag] of [
    ['follow', '--follow'],
    ['verifyRate', '--verify-rate'],
    ['repair', '--repair'],
  ] as const) {
    if (flags[name] !== undefined && !accepted.includes(name))
      throw new UsageError(`${flag} does not apply to "tessera copy ${command.name()}": remove it`);
  }
  return flags;
}

async function runCopy(from: string, to: string, mode: CopyMode, flags: CopyFlags): Promise<void> {
  const verifyBytesPerSec = bytesOf('--verify-rate', flags.verifyRate);
  if (mode === 'snapshot' && (flags.verifyRate !== undefined || flags.repair === true))
    throw new UsageError('--verify-rate and --repair apply only to a standby: add --follow, or remove them');
  const signal = stopOnSignal('run the same command again to resume; the target stays read-only until then');
  const { checkPlaintextAllowed, copy, copyStatus, isEncryptedAtRest } = await import('@tessera/backup/copy');
  const { detectStorageApi } = await import('@tessera/client/api-version');
  const [sourceLocation, targetLocation] = [await locate(from), await locate(to)];
  await using source = await sourceLocation.open({ signal, storeConfigFile: flags.storeConfig });
  const checkPlaintext = async (): Promise<void> => {
    if (flags.allowPlaintext !== true) await checkPlaintextAllowed(source, PLAINTEXT_ADVICE, signal);
  };
  const apiOfNew = async (): Promise<string> => {
    // A rejected copy must not leave a new, empty database behind.
    if (flags.targetStoreConfig === undefined) await checkPlaintext();
    return await detectStorageApi(source);
  };
  await using target = await targetLocation.open({
    signal,
    storeConfigFile: flags.targetStoreConfig,
    apiOfNew: mode === 'cutover' ? undefined : apiOfNew,
  });
  if (
    flags.allowPlaintext !== true &&
    (await isEncryptedAtRest(source, true, signal)) &&
    !(await isEncryptedAtRest(target, true, signal))
  ) {
    const { phase = 'done' } = (await copyStatus(target)).incoming ?? {};
    if (phase === 'done') await checkPlaintext();
    printWarnings(['the source is encrypted at rest, but the target of this running copy is not']);
  }
  const [sourceName, targetName] = [sourceLocation.name, targetLocation.name];
  using reporter = new Reporter(mode);
  const result = await copy(source, target, {
    mode,
    sourceName,
    targetName,
    signal,
    repair: flags.repair,
    verifyBytesPerSec,
    onEvent: (event) => reporter.show(event),
  });
  print(flags.json === true ? json({ ...result, warnings: reporter.warnings }) : resultText(result, targetName));
}

function resultText({ outcome, ts, pairs, bytes = 0, pausedMs }: CopyResult, target: string): string {
  const lines = [`${target} is open, with the data of the source as of ${timeText(ts)}`];
  if (pairs !== undefined) lines.push(`verified ${plural(pairs, 'transactional key')} (${formatSize(bytes)})`);
  if (pausedMs !== undefined) lines.push(`writes were paused for ${seconds(pausedMs)}`);
  if (outcome === 'cutover') lines.push('The source now rejects writes. Point the applications at the target.');
  if (outcome === 'promotion') lines.push('The target has been promoted, so the copy has ended.');
  return lines.join('\n');
}

const seconds = (durationMs: number): string => `${(durationMs / 1000).toFixed(1)} s`;

/** Shows the events of a copy on standard error. */
class Reporter implements Disposable {
  readonly warnings: string[] = [];
  readonly #mode: CopyMode;
  readonly #bar = progressBar('copy');
  #reportedMs = performance.now();
  #isFollowing = false;

  constructor(mode: CopyMode) {
    this.#mode = mode;
  }

  show(event: CopyEvent): void {
    if (event.kind === 'loading') {
      const { done, total, bytes } = event.progress;
      this.#bar.update(event.progress);
      if (process.stderr.isTTY !== true)
        this.#sometimes(`copied ${done} of ${plural(total, 'region')} (${formatSize(bytes)})`);
      return;
    }
    this.#bar.stop();
    if (event.kind === 'warning') {
      if (this.#mode !== 'follow') this.warnings.push(event.message);
      printWarnings([event.message]);
    } else if (event.kind === 'applied') {
      const line = `the target is ${seconds(event.lagMs)} behind the source`;
      if (this.#isFollowing || !event.isComplete || this.#mode !== 'follow') this.#sometimes(line);
      else terminal.err(`following changes; ${line}\n`);
      this.#isFollowing = event.isComplete;
    } else if (this.#mode === 'follow')
      terminal.err(`verified ${plural(event.pairs, 'transactional key')} (${formatSize(event.bytes)})\n`);
  }

  #sometimes(line: string): void {
    if (performance.now() - this.#reportedMs < REPORT_MS) return;
    this.#reportedMs = performance.now();
    terminal.err(`${line}\n`);
  }

  [Symbol.dispose](): void {
    this.#bar.stop();
  }
}

/** Returns a subcommand that works on one database. */
function onDatabase(
  name: string,
  side: string,
  action: (client: Client, flags: CopyFlags, signal: AbortSignal) => Promise<void>,
): Command {
  const command = new Command(name)
    .argument(`[${side}]`, `${LOCATION} (default: --profile or $TESSERA_PROFILE)`)
    .option('--profile <file>', 'connection profile of a cluster')
    .option('--store-config <file>', `${ENCRYPTION_HELP} a directory`)
    .option('--json', JSON_HELP);
  return command.action(async (argument: string | undefined) => {
    const flags = flagsOf(command);
    const given = argument ?? flags.profile ?? (process.env['TESSERA_PROFILE'] || undefined);
    if (given === undefined) throw new UsageError(`name the ${side}: ${LOCATION}`);
    const signal = stopOnSignal('run the same command again');
    await using client = await (await locate(given)).open({ signal, storeConfigFile: flags.storeConfig });
    await action(client, flags, signal);
  });
}

function statusCommand(): Command {
  return onDatabase('status', 'database', async (client, flags) => {
    const { BackupError, copyStatus } = await import('@tessera/backup/copy');
    const { incoming, outgoing, lagMs, verifiedMs, failure } = await copyStatus(client);
    const lines: string[] = [];
    if (incoming?.phase === 'done') lines.push(`open since its copy of ${incoming.source} ended (${incoming.outcome})`);
    else if (incoming?.phase === 'following')
      lines.push(
        `following ${incoming.source}, ${seconds(lagMs ?? 0)} behind, at ${timeText(BigInt(incoming.appliedTs))}`,
      );
    else if (incoming !== undefined) lines.push(`loading the initial copy of ${incoming.source}`);
    if (incoming?.phase === 'following')
      lines.push(
        `proved equal to the source: ${verifiedMs === undefined ? 'not yet' : `as of ${new Date(verifiedMs).toISOString()}`}`,
      );
    if (outgoing !== undefined) lines.push(`read-only: the database has moved to ${outgoing.target}`);
    const { source, phase, outcome, appliedTs } = incoming ?? {};
    if (flags.json === true)
      print(json({ source, phase, outcome, appliedTs, lagMs, verifiedMs, movedTo: outgoing?.target, failure }));
    else if (lines.length > 0) print(lines.join('\n'));
    if (failure !== undefined) throw new BackupError('Backup:Failed', failure);
    if (lines.length === 0)
      throw new BackupError('Backup:Failed', 'this database is not the target of a copy. The target shows the status');
  }).description(
    'show the phase, the lag and the last verification of a copy into a database; exits with 1 if it is stopped, failing, different from its source or over a minute behind',
  );
}

function promoteCommand(): Command {
  return onDatabase('promote', 'target', async (client, flags, signal) => {
    const { promote } = await import('@tessera/backup/copy');
    const result = await promote(client, { allowIncomplete: flags.allowIncomplete, signal });
    const state = result.isComplete
      ? `with all transactions of the source up to ${timeText(result.ts)}`
      : 'with an incomplete copy of the source';
    print(
      flags.json === true
        ? json(result)
        : `the target is open, ${state}\nMake sure that no application uses the source again.`,
    );
  })
    .description('open the target of a copy whose source is lost, at its last consistent state')
    .option('--allow-incomplete', 'open the target even if the initial copy has not finished');
}

function reopenCommand(): Command {
  return onDatabase('reopen', 'source', async (client, flags, signal) => {
    const { reopen } = await import('@tessera/backup/copy');
    const { target } = await reopen(client, signal);
    print(
      flags.json === true
        ? json({ movedTo: target })
        : `the database accepts writes again, and lacks those made to ${target}`,
    );
  }).description('let the source of a cutover accept writes again');
}

interface OpenOptions {
  readonly signal: AbortSignal;
  /** The encryption settings of a directory. */
  readonly storeConfigFile: string | undefined;
  /** If it is given, a missing directory is created with that storage API. */
  readonly apiOfNew?: (() => Promise<string>) | undefined;
}

interface Location {
  /** The location as applications name it. It contains no credentials. */
  readonly name: string;
  open(options: OpenOptions): Promise<Client>;
}

async function locate(text: string): Promise<Location> {
  const { connect } = await import('@tessera/client');
  const { parseLocation } = await import('@tessera/kv/location');
  const location = parseLocation(text, 'copy');
  if (location.kind === 'memory') throw new UsageError(`cannot copy from or to :memory:, expected ${LOCATION}`);
  if (location.kind === 'directory' && !isProfile(location.path))
    return { name: resolve(location.path), open: (options) => openOrCreate(location.path, options) };
  const { loadProfile } = await import('@tessera/client/profile');
  const options: ProfileOptions & { readonly app?: string; readonly namespace?: string } =
    location.kind === 'directory'
      ? await loadProfile(location.path)
      : { ...location, pdEndpoints: location.endpoints ?? [] };
  const { pdEndpoints, keyspace = 'DEFAULT', app, namespace = app, tls, token } = options;
  if (keyspace !== 'DEFAULT' || namespace !== undefined)
    throw new UsageError(`a copy covers a whole database, so ${text} must not select a keyspace or a namespace`);
  const connection = { pdEndpoints, ...(tls && { tls }), ...(token !== undefined && { token }), timeoutMs: CONNECT_MS };
  const url = `tessera://${pdEndpoints.map((endpoint) => endpoint.replace(/^\w+:\/\/|\/$/g, '')).join(',')}`;
  const explain = (error: unknown): never => {
    if (!(error instanceof TesseraError)) throw error;
    const advice =
      tls === undefined ? '\nIf the cluster uses TLS, pass its connection profile instead of the URL.' : '';
    throw new TesseraError(error.code, `cannot connect to ${url}: ${error.message}${advice}`);
  };
  return {
    name: tls === undefined ? url : `${url} (with TLS)`,
    open: ({ signal }) => connect({ ...connection, signal, env: createNodeEnv({ log: silentLogger }) }).catch(explain),
  };
}

async function openOrCreate(path: string, { storeConfigFile, apiOfNew }: OpenOptions): Promise<Client> {
  const options = { storeConfigFile, timeoutMs: CONNECT_MS };
  if (apiOfNew === undefined) return await openDirectory(path, options);
  if (existsSync(join(path, 'store'))) {
    await warnIfInDatabase(dirname(resolve(path)));
    return await openDirectory(path, options);
  }
  // An interrupted creation leaves LOCK and pd, and a new file system has lost+found.
  const names = existsSync(path)
    ? readdirSync(path).filter((name) => !/^(LOCK|pd|lost\+found|\..*|owner-.*)$/.test(name))
    : [];
  if (names.length > 0) {
    const advice = names.includes('profile.toml')
      ? `did you mean ${join(path, 'profile.toml')}?`
      : 'choose a new directory';
    throw new UsageError(`the target ${path} has other files than a database, such as ${names[0]}: ${advice}`);
  }
  await checkNewDatabase(path);
  const api = await apiOfNew();
  const settings = api === 'V2' ? { apiVersion: 2 as const } : api === 'V1ttl' && { enableTtl: true };
  terminal.err(`creating the database ${path}${storeConfigFile === undefined ? ', without encryption' : ''}\n`);
  return await openDirectory(path, { ...options, ...settings, createIfMissing: true });
}

/** A misspelled profile must not become a new directory. */
function isProfile(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isFile() ?? path.endsWith('.toml');
}
