/**
 * Loads Node's HTTP modules on first use. An `import` of node:http reads all its exports, three of which load undici.
 * That would add 30 ms of CPU time to every process start.
 */
export function nodeHttp(): typeof import('node:http') {
  return process.getBuiltinModule('node:http');
}

export function nodeHttps(): typeof import('node:https') {
  return process.getBuiltinModule('node:https');
}
