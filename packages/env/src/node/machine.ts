/**
 * Host information from Node and, on Linux, /proc. The names are those of TiDB's `cluster_hardware`, `cluster_load` and
 * `cluster_systeminfo` tables.
 */
import { createHash } from 'node:crypto';
import { readFile, stat } from 'node:fs/promises';
import { arch, cpus, freemem, hostname, loadavg, networkInterfaces, totalmem } from 'node:os';
import { setTimeout as wait } from 'node:timers/promises';
import type { Machine, MachineItem } from '../machine.ts';
import { idleCpuSeconds, processCpuSeconds } from './cpu.ts';
import { cpuQuota } from './cpu-quota.ts';
import { descriptorsMax } from './descriptors.ts';
import { nodeDisk } from './disk.ts';
import { statistic } from './statistic.ts';

const LOAD_MS = 1000;
/** Maps Node's architecture names to Go's. */
const ARCHITECTURES: Readonly<Record<string, string>> = { x64: 'amd64', ia32: '386' };
const KERNEL_SETTINGS = [
  'fs/file-max',
  'net/core/somaxconn',
  'net/ipv4/tcp_max_syn_backlog',
  'net/ipv4/tcp_syncookies',
  'vm/overcommit_memory',
  'vm/swappiness',
] as const;

/** Undefined where the kernel has no such file. */
async function readKernelFile(path: string): Promise<string | undefined> {
  return await readFile(path, 'utf8').then(
    (text) => text.trim(),
    () => undefined,
  );
}

function shares(total: number, free: number): Record<string, string> {
  const percent = (part: number): string => ((100 * part) / Math.max(1, total)).toFixed(2);
  const used = total - free;
  return {
    total: String(total),
    used: String(used),
    free: String(free),
    'used-percent': percent(used),
    'free-percent': percent(free),
  };
}

async function hardware(): Promise<readonly MachineItem[]> {
  const cores = cpus();
  const { totalBytes, freeBytes } = await nodeDisk.space('/').catch(() => ({ totalBytes: 0, freeBytes: 0 }));
  const nets = Object.entries(statistic(networkInterfaces, {})()).map(([name, addresses = []]) => ({
    kind: 'net',
    name,
    values: {
      mac: addresses[0]?.mac ?? '',
      ...Object.fromEntries(addresses.map(({ address }, i) => [`ip${i}`, address])),
    },
  }));
  const cpu = {
    'cpu-logical-cores': String(cores.length),
    'cpu-frequency': `${cores[0]?.speed ?? 0}MHz`,
    'cpu-vendor-id': cores[0]?.model ?? '',
    'cpu-arch': ARCHITECTURES[arch()] ?? arch(),
  };
  return [
    { kind: 'cpu', name: 'cpu', values: cpu },
    { kind: 'memory', name: 'memory', values: { capacity: String(totalmem()) } },
    { kind: 'disk', name: '/', values: { path: '/', ...shares(totalBytes, freeBytes) } },
    ...nets,
  ];
}

type Times = ReturnType<typeof cpus>[number]['times'];

function timesOf(): Times {
  const sum = { user: 0, nice: 0, sys: 0, idle: 0, irq: 0 };
  for (const { times } of cpus()) for (const key of Object.keys(sum) as (keyof Times)[]) sum[key] += times[key];
  return sum;
}

async function load(): Promise<readonly MachineItem[]> {
  const before = timesOf();
  await wait(LOAD_MS);
  const now = timesOf();
  const spent = (Object.keys(now) as (keyof Times)[]).map(
    (key) => [key === 'sys' ? 'system' : key, now[key] - before[key]] as const,
  );
  const total = spent.reduce((sum, [, ms]) => sum + ms, 0);
  const [load1 = 0, load5 = 0, load15 = 0] = loadavg();
  const memory = (await readKernelFile('/proc/meminfo')) ?? '';
  const bytes = (name: string): number | undefined => {
    const match = new RegExp(`^${name}:\\s+(\\d+) kB$`, 'm').exec(memory);
    return match === null ? undefined : Number(match[1]) * 1024;
  };
  return [
    {
      kind: 'cpu',
      name: 'cpu',
      values: { load1: load1.toFixed(2), load5: load5.toFixed(2), load15: load15.toFixed(2) },
    },
    {
      kind: 'cpu',
      name: 'usage',
      values: Object.fromEntries(spent.map(([key, ms]) => [key, (ms / Math.max(1, total)).toFixed(2)])),
    },
    { kind: 'memory', name: 'virtual', values: shares(totalmem(), bytes('MemAvailable') ?? freemem()) },
    { kind: 'memory', name: 'swap', values: shares(bytes('SwapTotal') ?? 0, bytes('SwapFree') ?? 0) },
  ];
}

async function system(): Promise<readonly MachineItem[]> {
  const found = await Promise.all(
    KERNEL_SETTINGS.map(
      async (path) => [path.replaceAll('/', '.'), await readKernelFile(`/proc/sys/${path}`)] as const,
    ),
  );
  const huge = await readKernelFile('/sys/kernel/mm/transparent_hugepage/enabled');
  const values = found.flatMap(([name, value]) => (value === undefined ? [] : [[name, value] as const]));
  return [
    { kind: 'system', name: 'sysctl', values: Object.fromEntries(values) },
    ...(huge === undefined ? [] : [{ kind: 'system', name: 'kernel', values: { transparent_hugepage_enabled: huge } }]),
  ];
}

async function fileSystemId(path: string): Promise<number | undefined> {
  // Containers on one machine have different host names, but share the boot ID.
  const machine = (await readKernelFile('/proc/sys/kernel/random/boot_id')) ?? statistic(hostname, '')();
  const found = await stat(path).catch(() => undefined);
  return found && createHash('sha256').update(`${machine}/${found.dev}`).digest().readUIntBE(0, 6);
}

export const nodeMachine: Machine = {
  hardware,
  cpuQuota,
  processCpuSeconds,
  idleCpuSeconds,
  descriptorsMax,
  load,
  system,
  fileSystemId,
};
