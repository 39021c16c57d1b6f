/**
 * Finds what `tessera-kv/kv` must export so that an application needs no other entry point: every type that its
 * declarations mention, directly or through other types, and every error of the client and the embedded database.
 */

/** The lower-level APIs that the key-value API hands out or accepts. Their members belong to the main entry point. */
const OPAQUE = new Set(['Client', 'Transaction', 'Env', 'ConnectOptions']);
/** Aliases that their modules do not export. The compiler writes out their definitions where it must name them. */
const INLINED = new Set(
  `Average ColumnChecks ColumnFilters ColumnPatch ColumnsOf Comparisons Equality Increment Leading Like NullableName
  OptionalName OrderOperator PlainType PlainValue RowWithout Sum`.split(/\s+/),
);
/** The types of the standard library that have no value in `globalThis`. */
const STANDARD = new Set(
  `ArrayBufferLike AsyncDisposable AsyncGenerator AsyncIterable AsyncIterableIterator Exclude Extract Iterable
  IteratorResult NoInfer NonNullable Omit Partial Pick PromiseLike PropertyKey Readonly Record`.split(/\s+/),
);

/** Returns a sentence for each declaration in the API report that the entry point lacks. */
export function missingKvExports(report: string): string[] {
  const declarations = new Map<string, string>();
  for (const block of report.split(/^(?=\S.*\n)(?<=\n\n)/m)) {
    const code = block.replace(/\/\/.*/g, '');
    const name = /^(?:abstract |declare )?(?:class|interface|type|function|const|namespace) (\w+)/m.exec(code)?.[1];
    if (name !== undefined) declarations.set(name, (declarations.get(name) ?? '') + code);
  }
  const exportsOf = (entry: string): string[] => {
    const list = /export \{([^}]*)\}/.exec(declarations.get(entry) ?? '')?.[1];
    if (list === undefined) throw new Error(`the API report has no entry point "${entry}"`);
    return list.split(',').map((item) => item.trim().split(' ')[0] as string);
  };
  const isError = (name: string): boolean => /^class \w+ extends \w*Error\b/m.test(declarations.get(name) ?? '');
  const exported = exportsOf('kv');
  /** Each name that is needed, with the reason. */
  const needed = new Map(exported.map((name) => [name, '']));
  for (const name of [...exportsOf('index'), ...exportsOf('embedded')].filter(isError)) {
    needed.set(name, 'its calls can throw');
  }
  for (const name of needed.keys()) {
    if (OPAQUE.has(name.replace(/_\d+$/, ''))) continue;
    // Applications do not construct these classes.
    const code = (declarations.get(name) ?? '')
      .replace(/^\s*constructor\([\s\S]*?\);$/gm, '')
      .replace(/'[^'\n]*'/g, '');
    for (const [used] of code.matchAll(/\b[A-Z]\w+\b/g)) {
      // The report does not declare a type that no entry point exports.
      const isParameter = new RegExp(
        `(?:^\\w+ \\w+|^\\s+\\w+)<(?:[^>(]*, )?(?:const )?${used}\\b|infer ${used}\\b|\\b${used} in `,
        'm',
      ).test(code);
      const isOurs =
        declarations.has(used) ||
        !(isParameter || STANDARD.has(used) || INLINED.has(used.replace(/_\d+$/, '')) || used in globalThis);
      if (isOurs && !needed.has(used)) needed.set(used, `${name} mentions`);
    }
  }
  return [...needed]
    .filter(([name]) => !exported.includes(name))
    .map(([name, reason]) => `tessera-kv/kv does not export ${name}, which ${reason}`);
}
