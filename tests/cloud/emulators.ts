/** Installs and starts the emulators of `npm run suite -- cloud`. They listen on loopback and have dummy credentials. */

import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { unusedPort } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { Process } from '../support/process.ts';

export const TOOLS = join(tmpdir(), 'tessera-emulators');
export const SDK_MODULES = join(TOOLS, 'sdks/node_modules');
export const ACCESS_KEY = 'dummy';
export const SECRET_KEY = 'dummy+secret/key';
const AZURE_KEY = Buffer.from('a dummy key >>> with + and / ???').toString('base64');
const BUCKET = 'backups';

export interface Running {
  readonly endpoint: string;
  /** Returns a storage URL with credentials. */
  url(prefix: string): string;
  /** A URL whose secret is wrong, if the emulator checks credentials. */
  readonly wrongUrl?: string;
  /** A URL with another kind of credentials. */
  readonly otherUrl?: string;
}

export interface Emulator {
  /** Throws if the emulator cannot be installed on this machine. */
  install(): void;
  /** `parts` stops the emulator. */
  start(directory: string, parts: AsyncDisposableStack): Promise<Running>;
}

let nextPort = Number(process.env['PORT_BASE'] ?? 0);
const takePort = async (): Promise<number> => (nextPort === 0 ? await unusedPort() : nextPort++);

function run(program: string, args: readonly string[], input = ''): void {
  const { status, error, stderr } = spawnSync(program, args, { cwd: TOOLS, input, encoding: 'utf8', timeout: 900_000 });
  if (status !== 0) throw new Error(`${program} ${args.join(' ')}: ${error?.message ?? stderr.slice(-300)}`);
}

/** Runs `install` unless an earlier run has completed it with the same `contents`. */
function installOnce(name: string, install: (directory: string) => void, contents = ''): void {
  const directory = join(TOOLS, name);
  const marker = join(directory, 'installed');
  if (existsSync(marker) && readFileSync(marker, 'utf8') === contents) return;
  mkdirSync(TOOLS, { recursive: true, mode: 0o700 });
  console.log(`installing ${name} in ${directory}`);
  install(directory);
  writeFileSync(marker, contents);
}

function npmInstall(name: string, ...packages: string[]): void {
  const flags = ['--ignore-scripts', '--no-audit'];
  installOnce(name, (to) => run('npm', ['install', '--prefix', to, ...flags, ...packages]), packages.join(' '));
}

function pipInstall(name: string, ...packages: string[]): void {
  installOnce(name, (to) => {
    run('python3', ['-m', 'venv', to]);
    run(join(to, 'bin/pip'), ['install', ...packages]);
  });
}

export function installSdks(): void {
  npmInstall('sdks', '@azure/storage-blob@12', '@azure/identity@4', '@google-cloud/storage@9');
}

/** Starts a server and waits until it answers HTTP requests on `port`. Returns its URL. */
async function serve(parts: AsyncDisposableStack, cwd: string, port: number, command: string[]): Promise<string> {
  const server = parts.use(new Process(command, { cwd }));
  const endpoint = `http://127.0.0.1:${port}`;
  await eventually(() => fetch(endpoint), { what: `${command.join(' ')} has started`, needs: [server] });
  return endpoint;
}

async function create(url: string, init: RequestInit): Promise<void> {
  const response = await fetch(url, init);
  if (!response.ok) throw new Error(`${url}: ${response.status} ${await response.text()}`);
}

function s3Url(endpoint: string, prefix: string, secret = SECRET_KEY): string {
  return `s3://${BUCKET}/${prefix}?endpoint=${endpoint}&access-key=${ACCESS_KEY}&secret-access-key=${secret}`;
}

export const EMULATORS: Readonly<Record<string, Emulator>> = {
  /** S3, STS and KMS. It does not check signatures. */
  moto: {
    install: () => pipInstall('moto', 'moto[s3]==5.*', 'flask', 'flask-cors'),
    async start(directory, parts) {
      const port = await takePort();
      const command = [join(TOOLS, 'moto/bin/moto_server'), '-H', '127.0.0.1', '-p', `${port}`];
      const endpoint = await serve(parts, directory, port, command);
      await create(`${endpoint}/${BUCKET}`, { method: 'PUT' });
      const url = (prefix: string): string => s3Url(endpoint, prefix);
      return {
        endpoint,
        url,
        otherUrl: `${url('role')}&role-arn=arn:aws:iam::123456789012:role/backup&external-id=id`,
      };
    },
  },

  /** An S3 server that checks signatures and checksums. */
  seaweedfs: {
    install: () =>
      installOnce('seaweedfs', (to) => run('micromamba', ['create', '-y', '-p', to, '-c', 'conda-forge', 'seaweedfs'])),
    async start(directory, parts) {
      const credentials = [{ accessKey: ACCESS_KEY, secretKey: SECRET_KEY }];
      const identities = [{ name: 'tessera', credentials, actions: ['Admin', 'Read', 'List', 'Write'] }];
      writeFileSync(join(directory, 's3.json'), JSON.stringify({ identities }));
      const ports = new Map<string, number>();
      for (const name of ['master', 'volume', 'filer', 's3']) {
        ports.set(`${name}.port`, await takePort()).set(`${name}.port.grpc`, await takePort());
      }
      const weed = join(TOOLS, 'seaweedfs/bin/weed');
      const endpoint = await serve(parts, directory, ports.get('s3.port') ?? 0, [
        weed,
        'server',
        `-dir=${directory}`,
        '-ip=127.0.0.1',
        '-ip.bind=127.0.0.1',
        '-master.telemetry=false',
        '-master.volumeSizeLimitMB=64',
        '-volume.max=20',
        '-filer',
        '-s3',
        '-s3.config=s3.json',
        `-s3.localSocket=${join(directory, 's3.sock')}`,
        '-s3.port.iceberg=0',
        ...[...ports].map(([name, port]) => `-${name}=${port}`),
      ]);
      const master = `-master=127.0.0.1:${ports.get('master.port')}.${ports.get('master.port.grpc')}`;
      run(weed, ['shell', master], `s3.bucket.create -name ${BUCKET}\n`);
      return { endpoint, url: (prefix) => s3Url(endpoint, prefix), wrongUrl: s3Url(endpoint, 'x', 'V1JPTkc=') };
    },
  },

  azurite: {
    install() {
      installSdks();
      npmInstall('azurite', 'azurite@3');
    },
    async start(directory, parts) {
      const port = await takePort();
      process.env['AZURITE_ACCOUNTS'] = `dummy:${AZURE_KEY}`;
      const program = join(TOOLS, 'azurite/node_modules/.bin/azurite-blob');
      const flags = ['--blobHost', '127.0.0.1', '--blobPort', `${port}`, '--skipApiVersionCheck', '--disableTelemetry'];
      const endpoint = `${await serve(parts, directory, port, [process.execPath, program, ...flags])}/dummy`;
      const sdk = createRequire(join(SDK_MODULES, 'x'))('@azure/storage-blob');
      const container = new sdk.ContainerClient(
        `${endpoint}/${BUCKET}`,
        new sdk.StorageSharedKeyCredential('dummy', AZURE_KEY),
      );
      await container.create();
      const rights = {
        permissions: sdk.ContainerSASPermissions.parse('rwdl'),
        expiresOn: new Date(Date.now() + 3.6e6),
      };
      const token = new URL(await container.generateSasUrl(rights)).search.slice(1);
      const base = (prefix: string): string => `azure://${BUCKET}/${prefix}?endpoint=${endpoint}&account-name=dummy`;
      return {
        endpoint,
        url: (prefix) => `${base(prefix)}&account-key=${AZURE_KEY}`,
        wrongUrl: `${base('x')}&account-key=V1JPTkc=`,
        otherUrl: `${base('sas')}&sas-token=${encodeURIComponent(token)}&access-tier=Cool`,
      };
    },
  },

  /** The JSON API of GCS, without authentication. */
  gcs: {
    install() {
      installSdks();
      pipInstall('gcs', 'gcp-storage-emulator');
    },
    async start(directory, parts) {
      const port = await takePort();
      const program = join(TOOLS, 'gcs/bin/gcp-storage-emulator');
      const flags = ['--host=127.0.0.1', `--port=${port}`, '--in-memory', `--default-bucket=${BUCKET}`];
      const endpoint = await serve(parts, directory, port, [program, 'start', ...flags]);
      const key = join(directory, 'key.json');
      writeFileSync(key, JSON.stringify({ type: 'service_account', client_email: 'dummy', private_key: 'dummy' }));
      return { endpoint, url: (prefix) => `gcs://${BUCKET}/${prefix}?endpoint=${endpoint}&credentials-file=${key}` };
    },
  },
};
