/**
 * Reduces the protocol to what this repository uses. A message, enum or method is used if a file that imports its
 * package names it, or if something that is used refers to it. A message keeps all of its fields, so that they survive
 * decoding and encoding. After you name another one in the code, run `npm run gen`.
 */
import protobuf from 'protobufjs';
import { isTest, readText, sourceFiles } from '../house.ts';
import { typeReference } from './fields.ts';

/**
 * These fields hold the encoded message instead of its class. Nothing reads them, and their classes would make every
 * client load the messages of raft commands, imports and backups.
 */
const OPAQUE_FIELDS: readonly string[] = ['cdcpb.Event.Admin.admin_request', 'cdcpb.Event.Admin.admin_response'];

/** Returns the words of the files that import each package. `Service.*` stands for code that takes all methods. */
function wordsByPackage(): Map<string, Set<string>> {
  const found = new Map<string, Set<string>>();
  for (const path of sourceFiles()) {
    const text = readText(path);
    const imports = [...text.matchAll(/'(?:@tessera\/proto|\.\.\/gen)\/([\w.]+?)(?:\.ts)?'/g)];
    if (imports.length === 0) continue;
    const code = text.replace(/^\s*(\/\/.*|\/?\*.*)$/gm, '');
    const words: string[] = [...(code.match(/\w+/g) ?? [])];
    if (path.startsWith('packages/') && !isTest(path)) {
      for (const [, service] of code.matchAll(/Object\.(?:values|entries)\((?:\w+\.)?(\w+)\)/g))
        words.push(`${service}.*`);
    }
    for (const [, pkg = ''] of imports) found.set(pkg, new Set([...(found.get(pkg) ?? []), ...words]));
  }
  return found;
}

function* definitionsIn(scope: protobuf.NamespaceBase): Generator<protobuf.ReflectionObject> {
  for (const item of scope.nestedArray) {
    yield item;
    if (item instanceof protobuf.Type) yield* definitionsIn(item);
  }
}

function makeOpaque(root: protobuf.Root, name: string): void {
  const field = root.lookup(name);
  if (!(field instanceof protobuf.Field && field.parent instanceof protobuf.Type)) throw new Error(`no field ${name}`);
  const { parent } = field;
  parent.remove(field).add(new protobuf.Field(field.name, field.id, 'bytes'));
  parent.resolveAll();
}

/** Returns the messages, enums, services and methods to generate. It changes the opaque fields of `root`. */
export function selectUsed(root: protobuf.Root, packages: readonly string[]): Set<protobuf.ReflectionObject> {
  for (const name of OPAQUE_FIELDS) makeOpaque(root, name);
  const used = new Set<protobuf.ReflectionObject>();
  const use = (item: protobuf.ReflectionObject | null): void => {
    if (item === null || used.has(item)) return;
    used.add(item);
    if (item instanceof protobuf.Type) for (const field of item.fieldsArray) use(field.resolvedType);
    if (item instanceof protobuf.Method)
      [item.parent, item.resolvedRequestType, item.resolvedResponseType].forEach(use);
  };
  const words = wordsByPackage();
  for (const pkg of packages) {
    const isNamed = (name: string): boolean => words.get(pkg)?.has(name) === true;
    for (const item of definitionsIn(root.lookup(pkg) as protobuf.Namespace)) {
      if (item instanceof protobuf.Service) {
        if (!isNamed(item.name)) continue;
        for (const method of item.methodsArray) if (isNamed(method.name) || isNamed(`${item.name}.*`)) use(method);
      } else if (item instanceof protobuf.Type || item instanceof protobuf.Enum) {
        const name = typeReference(item, pkg);
        if (isNamed(name) || isNamed(`${name}Init`)) use(item);
      }
    }
  }
  return used;
}
