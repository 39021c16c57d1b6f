/** The ports on Node: the only product code that touches time, randomness, files, sockets and the process. */

import type { Logger } from '@tessera/base';
import type { Env } from '../env.ts';
import { applicationTasks, nodeClock, nodeRandom, nodeTasks } from './clock.ts';
import { nodeCompressor } from './compressor.ts';
import { nodeDisk } from './disk.ts';
import { nodeHelpers, serverHelpers } from './helpers.ts';
import { nodeMachine } from './machine.ts';
import { nodeMemory } from './memory.ts';
import { createNodeNetwork, type NodeNetworkOptions } from './network.ts';
import { describeProcess } from './process-name.ts';
import { NodeProfiler } from './profiler.ts';
import { sharePoolAmong } from './thread-pool.ts';
import { inspectTls } from './tls-material.ts';

export { threadCpuSeconds } from './cpu.ts';
export { descriptorsMax } from './descriptors.ts';
export { fileSystemSize } from './file-system-size.ts';
export { createNodeLogger, type LogLevel, type NodeLogger, type NodeLoggerOptions } from './logger.ts';
export { nodeMachine } from './machine.ts';
export { nodeMemory } from './memory.ts';
export type { NodeNetworkOptions } from './network.ts';
export { realPathOf } from './real-path.ts';
export { readSmallFile } from './small-file.ts';
export { HEAP_SAMPLE_BYTES } from './thread-profiler.ts';
export { inspectTls } from './tls-material.ts';
export { nodeVariables, setDefaultVariable } from './variables.ts';
export { warnProgram } from './warning.ts';

export interface NodeEnvOptions {
  readonly log: Logger;
  readonly network?: NodeNetworkOptions;
  /** The number of store threads in this process, which share the cores. Default 1. */
  readonly loops?: number;
  /** Enables profiling and a server's short time slices. Leave it off when Tessera runs inside an application's process. */
  readonly profiles?: boolean;
}

export function createNodeEnv({ log, network, loops = 1, profiles = false }: NodeEnvOptions): Env {
  sharePoolAmong(loops);
  const helpers = profiles || loops > 1 ? serverHelpers(loops) : nodeHelpers;
  return {
    clock: nodeClock,
    describeProcess,
    random: nodeRandom,
    disk: nodeDisk,
    network: createNodeNetwork(log.child({ name: 'network' }), network, loops),
    tasks: profiles ? nodeTasks : applicationTasks,
    helpers,
    compressor: nodeCompressor,
    memory: nodeMemory(loops),
    machine: nodeMachine,
    profiler: profiles ? new NodeProfiler(helpers) : undefined,
    inspectTls,
    log,
  };
}
