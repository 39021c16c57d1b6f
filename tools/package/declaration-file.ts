/**
 * One declaration file that tsc has written, reduced to the names that are requested from it.
 *
 * tsc starts each top-level statement in the first column, so the file is split by lines. A name that appears in the code
 * of a statement counts as a reference. That may keep too much, but never too little.
 */

/** A name in another file. `*` stands for everything that the file exports. */
export interface Reference {
  readonly specifier: string;
  readonly name: string;
}

/** One name of an `import` or `export` statement. Without a specifier, it exports a declaration of this file. */
interface Binding {
  readonly isExport: boolean;
  readonly isType: boolean;
  readonly name: string;
  readonly alias: string;
  readonly specifier: string | undefined;
}

interface Declaration {
  readonly name: string;
  readonly isExport: boolean;
  readonly text: string;
}

/** A statement starts with its doc comments. */
const STATEMENT_START =
  /^(?<!\*\/\n)(?=(?:\/\*\*(?:(?!\*\/)[\s\S])*\*\/\n)*(?:import|export|declare|interface|type)\b)/m;
const COMMENT = /\/\*\*[\s\S]*?\*\//g;
const DECLARED = /^(export )?(?:declare )?(?:abstract )?(?:class|function|const|let|interface|type) ([\w$]+)/;
const LINK = /^(import|export) (type )?(?:\{(.*)\}|\*(?: as ([\w$]+))?)(?: from ['"](.+)['"])?;/;
/** A type in another file, or a name with its member. The names of properties and parameters do not match. */
const MENTION =
  /import\(['"](.+?)['"]\)(?:\.([\w$]+))?|'[^'\n]*'|"[^"\n]*"|(?<![\w$]|[^.]\.)([\w$]+)(?:\.([\w$]+))?(?![\w$]|\??[:(])/g;

export class DeclarationFile {
  /** The specifiers of `export * from`. */
  readonly stars: string[] = [];
  readonly #bindings: Binding[] = [];
  readonly #declarations: Declaration[] = [];
  readonly #kept = new Set<Binding | Declaration | string>();

  constructor(text: string) {
    for (const statement of text.split(STATEMENT_START)) this.#parse(statement);
  }

  #parse(text: string): void {
    const code = text.replace(COMMENT, '').trim();
    const [, keyword, type, list, namespace, specifier] = LINK.exec(code) ?? [];
    const isExport = code.startsWith('export ');
    if (keyword === undefined) {
      // An import for its side effects declares nothing.
      if (/^import ['"]/.test(code)) return;
      const name = DECLARED.exec(code)?.[2];
      if (name === undefined) throw new Error(`a declaration file has an unknown statement: ${code}`);
      this.#declarations.push({ name, isExport, text });
    } else if (list !== undefined) {
      for (const [, inline, name = '', alias = name] of list.matchAll(/(type )?([\w$]+)(?: as ([\w$]+))?/g)) {
        this.#bindings.push({ isExport, isType: (type ?? inline) !== undefined, name, alias, specifier });
      }
    } else if (namespace !== undefined) {
      this.#bindings.push({ isExport, isType: type !== undefined, name: '*', alias: namespace, specifier });
    } else this.stars.push(specifier as string);
  }

  /** The names that this file exports, apart from those of `stars`. */
  get exported(): string[] {
    return [
      ...this.#declarations.filter((one) => one.isExport).map(({ name }) => name),
      ...this.#bindings.filter((one) => one.isExport).map(({ alias }) => alias),
    ];
  }

  keepStar(specifier: string): void {
    this.#kept.add(specifier);
  }

  /** Keeps an export with the declarations that it mentions, and returns what they need from other files. */
  keep(name: string): Reference[] {
    const exports = this.#bindings.filter(({ isExport, alias }) => isExport && alias === name);
    if (exports.length === 0) return this.#keepLocal(name, undefined);
    return exports.flatMap((binding) => {
      this.#kept.add(binding);
      const { specifier } = binding;
      return specifier === undefined ? this.#keepLocal(binding.name, undefined) : [{ specifier, name: binding.name }];
    });
  }

  #keepLocal(name: string, member: string | undefined): Reference[] {
    const references: Reference[] = [];
    for (const binding of this.#bindings) {
      if (binding.isExport || binding.alias !== name) continue;
      this.#kept.add(binding);
      references.push({
        specifier: binding.specifier as string,
        name: binding.name === '*' ? (member ?? '*') : binding.name,
      });
    }
    for (const declaration of this.#declarations) {
      if (declaration.name !== name || this.#kept.has(declaration)) continue;
      this.#kept.add(declaration);
      for (const [, specifier, imported, local, ofLocal] of declaration.text.replace(COMMENT, '').matchAll(MENTION)) {
        if (specifier !== undefined) references.push({ specifier, name: imported ?? '*' });
        else if (local !== undefined) references.push(...this.#keepLocal(local, ofLocal));
      }
    }
    return references;
  }

  /** Returns the statements that were kept. */
  toString(): string {
    const bindings = this.#bindings.filter((binding) => this.#kept.has(binding));
    const groups = Map.groupBy(bindings, (one) => `${one.isExport} ${one.isType} ${one.name === '*'} ${one.specifier}`);
    const links = [...groups.values()].map((group) => {
      const [{ isExport, isType, name, specifier }] = group as [Binding];
      const names = group.map((one) => (one.name === one.alias ? one.name : `${one.name} as ${one.alias}`)).join(', ');
      const from = specifier === undefined ? '' : ` from '${specifier}'`;
      return `${isExport ? 'export' : 'import'} ${isType ? 'type ' : ''}${name === '*' ? names : `{ ${names} }`}${from};\n`;
    });
    const stars = this.stars.filter((star) => this.#kept.has(star)).map((star) => `export * from '${star}';\n`);
    const declarations = this.#declarations.filter((one) => this.#kept.has(one)).map(({ text }) => text);
    // Without `export {}`, a declaration file exports all of its declarations.
    return [...links, ...stars, ...declarations, 'export {};\n'].join('');
  }
}
