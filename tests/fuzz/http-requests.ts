/** Generates HTTP requests. The names in queries and JSON bodies are the string literals of the route's source file. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { MessageGenerator } from './messages.ts';

const PACKAGES = join(import.meta.dirname, '../../packages');
const FOLDERS = [
  'pd/src/http',
  'pd/src/console',
  'pd-services/src/data-pages',
  'pd/src/placement',
  'pd/src/config',
  'store/src/services/status',
  'store/src/config',
];
const SOURCES = FOLDERS.flatMap((folder) =>
  readdirSync(join(PACKAGES, folder))
    .filter((name) => name.endsWith('.ts') && !name.endsWith('.test.ts'))
    .sort()
    .map((name) => ({ folder, text: readFileSync(join(PACKAGES, folder, name), 'utf8') })),
);
const NUMBERS = [0, -1, 0.5, 1000, 2 ** 31, 2 ** 53 - 1, 2 ** 64, 1e308, -1e308];
const TEXTS = ['', '6b31', 'zz', '1s', '0s', '1000000h', '1GiB', 'true', '__proto__', '%', '(a+)+$', 'pd', 'voter'];

function wordsOf(route: string, isPd: boolean): string[] {
  const parts = route.split('/').filter((part) => /^[a-z][\w-]+$/.test(part));
  const last = parts.at(-1) ?? '';
  const related = last === 'config' ? 'src/config' : /rule/.test(route) ? 'src/placement' : undefined;
  const sources = SOURCES.filter(({ folder }) => folder.startsWith(isPd ? 'pd' : 'store')).filter(
    ({ folder, text }) => text.includes(`/${last}`) || (related !== undefined && folder.endsWith(related)),
  );
  const words = sources.flatMap(({ text }) =>
    [...text.matchAll(/'([a-z][\w.-]*)'/g)].map((match) => match[1] as string),
  );
  return [...new Set(['name', ...words])];
}

export class HttpGenerator {
  readonly #g: MessageGenerator;
  readonly #path: string;
  readonly #words: readonly string[];

  constructor(generator: MessageGenerator, path: string, isPd: boolean) {
    this.#g = generator;
    this.#path = path;
    this.#words = wordsOf(path, isPd);
  }

  target(): string {
    const { random } = this.#g;
    const text = (name: string): string => encodeURIComponent(String(this.#scalar(name)).slice(0, 20_000));
    const path = this.#path.replace(/\{(\w+)\}/g, (_, name: string) => text(name) || 'x');
    const names = Array.from({ length: random.pick([0, 0, 1, 3, 10]) }, () => random.pick(this.#words));
    return names.length === 0 ? path : `${path}?${names.map((name) => `${name}=${text(name)}`).join('&')}`;
  }

  /** `example` is what a GET of the same path returned. A changed copy of it is often a valid body. */
  body(example: unknown): string {
    const { random, wildness, repeatsMax } = this.#g;
    if (random.chance(wildness / 2)) {
      const depth = random.pick([50, 20_000]);
      return random.pick([
        '{',
        '\xff',
        `${'{"a":'.repeat(depth)}1${'}'.repeat(depth)}`,
        '['.repeat(depth) + ']'.repeat(depth),
      ]);
    }
    const value = example !== undefined && random.chance(0.5) ? this.#changed(example, '') : this.#object(0);
    const text = JSON.stringify(random.chance(0.1) ? this.#scalar('') : value);
    const copies = Math.min(repeatsMax, Math.floor((4 << 20) / text.length));
    return copies > 0 || random.chance(0.15) ? `[${`${text},`.repeat(copies)}${text}]` : text;
  }

  #changed(value: unknown, name: string): unknown {
    const { random } = this.#g;
    if (Array.isArray(value)) return value.map((item) => this.#changed(item, name));
    if (typeof value !== 'object' || value === null) return random.chance(0.2) ? this.#value(name, 2) : value;
    const entries = Object.entries(value);
    const kept = entries.length > 10 ? [random.pick(entries)] : entries;
    return Object.fromEntries(kept.map(([key, item]) => [key, this.#changed(item, key)]));
  }

  #object(depth: number): object {
    const { random } = this.#g;
    const count = depth === 0 ? random.pick([1, 1, 3, 10, 100]) : random.int(0, 4);
    const names = Array.from({ length: count }, () => random.pick(this.#words));
    return Object.fromEntries(names.map((name) => [name, this.#value(name, depth + 1)]));
  }

  #value(name: string, depth: number): unknown {
    const { random } = this.#g;
    if (depth < 3 && random.chance(name.endsWith('s') ? 0.7 : 0.05)) {
      return Array.from({ length: random.int(0, 3) }, () => this.#value(name.slice(0, -1), depth + 1));
    }
    return depth < 3 && random.chance(0.08) ? this.#object(depth) : this.#scalar(name);
  }

  #scalar(name: string): unknown {
    const { random, cluster, wildness } = this.#g;
    const { region, leader } = random.pick(cluster.regions);
    if (!random.chance(wildness)) {
      if (/store.*id/.test(name)) return leader?.storeId;
      if (/id$/.test(name)) return random.pick([region?.id, region?.id, leader?.storeId, 'default']);
      if (/key$/.test(name)) return random.pick(['', '6b31', '7a']);
      if (/name|type|kind|state/.test(name)) return random.pick(this.#words);
    }
    return random.pick([
      () => random.int(0, 9),
      () => random.pick(NUMBERS),
      () => random.pick(TEXTS),
      () => random.pick([true, false, null]),
      () => (random.chance(0.2) ? this.#g.text(name, true) : random.pick(this.#words)),
    ])();
  }
}
