/**
 * Draws the settings of a cluster, moves it from TiKV's PD to Tessera's and back, and compares every effective setting
 * after each move. The command must have named each one that differs.
 */
import { join } from 'node:path';
import { must, Prng } from '@tessera/base';
import { unusedPort } from '../support/cluster.ts';
import { Deployment } from '../tidb/switch/deployment.ts';

type Value = string | number | boolean;
type Drawn = Map<string, Value>;

/** These are set together or have few valid values. Every other number, duration and flag is drawn by its type. */
const CHOICES: readonly (readonly Readonly<Record<string, Value>>[])[] = [
  [
    { 'replication.location-labels': 'zone,host', 'replication.isolation-level': 'zone' },
    { 'replication.location-labels': 'zone' },
  ],
  [{ 'schedule.leader-schedule-policy': 'size' }],
  [{ 'schedule.region-score-formula-version': 'v1' }],
  [{ 'schedule.low-space-ratio': 0.9, 'schedule.high-space-ratio': 0.6 }],
  [{ 'pd-server.key-type': 'raw' }, { 'pd-server.key-type': 'txn' }],
];
const NOT_DRAWN =
  /ratio|threshold|placement-rules$|strictly|witness$|memory|block-safe|replication-mode|worker-count|gogc|region-storage/;
/** Each PD chooses these itself, or shows them in another form. */
const NOT_COMPARED =
  /dashboard-address|enable-gogc-tuner|schedulers-v2|schedulers-payload|pre-alloc|create_timestamp|\.version$/;
const SECTIONS = ['schedule', 'replication', 'pd-server', 'replication-mode', 'keyspace', 'label-property'];

function leavesOf(json: unknown, path: string): [string, unknown][] {
  if (typeof json !== 'object' || json === null) return [[path, json]];
  return Object.entries(json).flatMap(([name, value]) => leavesOf(value, `${path}.${name}`));
}

async function effectiveSettings(cluster: Deployment): Promise<Map<string, unknown>> {
  const config = await cluster.askPd<Record<string, unknown>>('GET', 'config');
  const leaves = [
    ...SECTIONS.flatMap((name) => leavesOf(config[name], name)),
    ...leavesOf(await cluster.askPd('GET', 'config/rule/pd/default'), 'default rule'),
    ...leavesOf(await cluster.askPd('GET', 'stores/limit'), 'store limit'),
    ...(await cluster.askPd<string[]>('GET', 'schedulers')).map((name): [string, unknown] => [name, 'runs']),
  ];
  return new Map(leaves.filter(([key]) => !NOT_COMPARED.test(key)));
}

function draw(prng: Prng, current: ReadonlyMap<string, unknown>, share: number): Drawn {
  const drawn: Drawn = new Map();
  for (const [key, value] of current) {
    if (!/^(schedule|replication|pd-server|keyspace)\.[^.]+$/.test(key) || NOT_DRAWN.test(key) || !prng.chance(share))
      continue;
    if (typeof value === 'number') drawn.set(key, prng.int(1, 8));
    else if (/^(true|false)$/.test(`${value}`)) drawn.set(key, prng.chance(0.5));
    else if (/^\d.*s$/.test(`${value}`)) drawn.set(key, `${prng.int(2, 50)}${`${value}`.endsWith('ms') ? 'ms' : 's'}`);
  }
  return drawn;
}

function tomlOf(drawn: Drawn): string {
  const line = ([key, value]: [string, Value]): string =>
    `${key.split('.')[1]} = ${JSON.stringify(key.endsWith('labels') ? `${value}`.split(',') : value)}\n`;
  const sections = Map.groupBy(drawn, ([key]) => key.split('.')[0]);
  return [...sections].map(([name, entries]) => `[${name}]\n${entries.map(line).join('')}`).join('');
}

async function changeOnline(cluster: Deployment, prng: Prng): Promise<void> {
  const current = await effectiveSettings(cluster);
  for (const [key, value] of draw(prng, current, 0.15))
    await cluster.askPd('POST', 'config', { [key]: typeof current.get(key) === 'string' ? `${value}` : value });
  const [{ id } = { id: 0 }] = await cluster.stores();
  const changes = [
    [`store/${id}/limit`, { rate: prng.int(1, 99), type: 'add-peer' }],
    ['schedulers', { name: 'shuffle-leader-scheduler' }],
    ['config', { 'schedule.halt-scheduling': 'true' }],
  ] as const;
  for (const [path, body] of changes) {
    // The scheduler may exist already.
    if (prng.chance(0.4) && !current.has('name' in body ? body.name : '')) await cluster.askPd('POST', path, body);
  }
}

/** A setting that only one of the two PDs has is compared if it is a scheduler. */
function unnamedDifferences(
  before: ReadonlyMap<string, unknown>,
  after: ReadonlyMap<string, unknown>,
  output: string,
): string[] {
  return [...before]
    .filter(([key, value]) =>
      after.has(key)
        ? `${after.get(key)}` !== `${value}`
        : value === 'runs' || (/halt/.test(key) && `${value}` === 'true'),
    )
    .filter(([key]) => !output.includes(key))
    .map(([key, value]) => `${key} was ${value}, and is ${after.get(key)}`);
}

async function moveBothWays(
  directory: string,
  seed: number,
  defaults: ReadonlyMap<string, unknown>,
): Promise<string[]> {
  const prng = new Prng(seed);
  await using cluster = await Deployment.create(directory, false);
  const ports = cluster.pdPorts.slice(0, 1);
  const file = draw(prng, defaults, 0.25);
  for (const choices of CHOICES)
    if (prng.chance(0.5)) for (const entry of Object.entries(prng.pick(choices))) file.set(...entry);
  const old = must((await cluster.startPds('tikv', 'old', ports, tomlOf(file))).servers[0], 'a member was started');
  await cluster.startStores('tessera', 1);
  const schedules = (): Promise<void> =>
    cluster.until('PD schedules', async () => (await effectiveSettings(cluster)).has('balance-region-scheduler'));
  await schedules();
  await changeOnline(cluster, prng);
  const first = await effectiveSettings(cluster);

  const { servers: successors, peerPorts } = await cluster.startPds(
    'tessera',
    'new',
    ports,
    tomlOf(draw(prng, defaults, 0.25)),
  );
  await cluster.until('the successor stands by', async () => /standing by/.test(successors[0]?.log ?? ''), 100);
  const flags = ['--successor', `127.0.0.1:${peerPorts[0]}`, '--stop-command', `kill -{signal} ${old.pid}`];
  const [{ stderr: forward }] = await Promise.all([cluster.tessera('migrate', 'pd', 'run', ...flags), old.exit()]);
  const problems = unnamedDifferences(first, await effectiveSettings(cluster), forward).map(
    (text) => `after the move, ${text}`,
  );
  await changeOnline(cluster, prng);
  const second = await effectiveSettings(cluster);

  const port = await unusedPort();
  const back = must(
    (await cluster.startPds('tikv', 'back', [port], tomlOf(draw(prng, defaults, 0.25)))).servers[0],
    'a member was started',
  );
  await cluster.until("TiKV's PD leads", async () =>
    /back/.test(await cluster.ask(back.address, 'GET', '/pd/api/v1/leader')),
  );
  const revert = ['migrate', 'pd', 'revert', '--pd', cluster.pd, '--into', back.address];
  const { stderr: backward } = await cluster.tessera(...revert, '--check');
  await cluster.tessera(...revert);
  await Promise.all([back, ...successors].map((server) => server.exit('SIGKILL')));
  back.command = back.command.map((word) => word.replace(`:${port}`, `:${ports[0]}`));
  back.start();
  await schedules();
  const third = await effectiveSettings(cluster);
  return [...problems, ...unnamedDifferences(second, third, backward).map((text) => `after the way back, ${text}`)];
}

export async function compareSettings(directory: string, seeds: readonly number[]): Promise<boolean> {
  const cluster = await Deployment.create(join(directory, 'defaults'), false);
  await cluster.startPds('tikv', 'pd', cluster.pdPorts.slice(0, 1));
  let config: Record<string, unknown> = {};
  await cluster.until('PD responds', async () => Boolean((config = await cluster.askPd('GET', 'config'))));
  await cluster[Symbol.asyncDispose]();
  const defaults = new Map(SECTIONS.flatMap((name) => leavesOf(config[name], name)));
  let hasPassed = true;
  for (const seed of seeds) {
    const problems = await moveBothWays(join(directory, `${seed}`), seed, defaults);
    console.log(
      `settings: seed ${seed}: ${problems.length === 0 ? 'every difference was named' : problems.join('\n  ')}`,
    );
    hasPassed &&= problems.length === 0;
  }
  return hasPassed;
}
