/**
 * Emits what the hand-written fast paths need to know about the protocol. The lists below choose the messages, so that
 * all others stay small.
 */
import type protobuf from 'protobufjs';
import { tagOf, wireTypeOf } from './emit-parts.ts';
import { type FieldPlan, typeReference } from './fields.ts';

/** PD reads these from the wire without decoding them (`quiet-heartbeat.ts`). Each gets `tags`. */
const READ_BY_TAG = new Set([
  'pdpb.RegionHeartbeatRequest',
  'pdpb.RequestHeader',
  'pdpb.TimeInterval',
  'metapb.Region',
  'metapb.RegionEpoch',
  'metapb.Peer',
]);

/** The packages of the commands that an embedded database runs without encoding them (`direct-messages.ts`). */
const DIRECT_PACKAGES = new Set(['kvrpcpb', 'coprocessor', 'tesserapb']);

/** The nested messages that such a command may hold. `classOf` finds them by field name. Any other needs the codec. */
const DIRECT_NESTED = new Set([
  'coprocessor.KeyRange',
  'kvrpcpb.Context',
  'kvrpcpb.KeyRange',
  'kvrpcpb.KvPair',
  'kvrpcpb.Mutation',
  'kvrpcpb.PrewriteRequest.ForUpdateTSConstraint',
  'kvrpcpb.TxnInfo',
  'metapb.Peer',
  'metapb.RegionEpoch',
  'tesserapb.RawComparison',
  'tesserapb.RawWrite',
]);

/** A bulk load consists of little else, and converting by field name would be a twentieth of its cost. It gets `from`. */
const COPIED = 'kvrpcpb.Mutation';

/** Every commit converts these. Each gets `fill`, which accesses the fields by name instead of in a loop. */
const FILLED = new Set(['kvrpcpb.PrewriteRequest', 'kvrpcpb.PrewriteResponse']);

function emitFill(type: protobuf.Type, plans: readonly FieldPlan[], out: string[]): void {
  if (plans.length !== type.fieldsArray.length) throw new Error(`${type.fullName} must have no oneof`);
  const { name } = type;
  const converter = '{ field<T>(owner: new () => object, name: string, initial: T, given: unknown): T | undefined }';
  out.push(
    '',
    `  static fill(init: ${name}Init, c: ${converter}): ${name} | undefined {`,
    `    const m = new ${name}();`,
  );
  for (const { name: field } of plans) {
    const converted = `const v = c.field(${name}, '${field}', m.${field}, init.${field});`;
    out.push(
      `    if (init.${field} !== undefined) { ${converted} if (v === undefined) return undefined; m.${field} = v; }`,
    );
  }
  out.push('    return m;', '  }');
}

/** `plans` are the fields of `type` that are not in a oneof. */
export function emitFastPaths(type: protobuf.Type, plans: readonly FieldPlan[], pkg: string, out: string[]): void {
  const fullName = type.fullName.slice(1);
  if (READ_BY_TAG.has(fullName)) {
    const tags = plans.map((plan) => `${plan.name}: ${tagOf(plan, plan.packed ? 2 : wireTypeOf(plan))}`);
    out.push('', `  static readonly tags = { ${tags.join(', ')} } as const;`);
  }
  const cases = plans.flatMap(({ name, element, shape }) =>
    element.kind === 'message' && shape !== 'map' && DIRECT_NESTED.has(element.target.fullName.slice(1))
      ? [`case '${name}': return ${typeReference(element.target, pkg)};`]
      : [],
  );
  if (DIRECT_PACKAGES.has(pkg) && cases.length > 0) {
    const body = `switch (field) { ${cases.join(' ')} default: return undefined; }`;
    out.push('', `  static classOf(field: string): (new () => object) | undefined { ${body} }`);
  }
  if (FILLED.has(fullName)) emitFill(type, plans, out);
  if (fullName !== COPIED) return;
  const { name } = type;
  out.push('', `  static from(init: ${name}Init, bytes: (given: Uint8Array) => Uint8Array): ${name} {`);
  out.push(`    const m = new ${name}();`);
  for (const { name: field, element, shape } of plans) {
    if (element.kind !== 'scalar' || shape !== 'single') throw new Error(`${fullName}.${field} must be a plain scalar`);
    const value = element.scalar.type === 'Uint8Array' ? `bytes(init.${field})` : `init.${field}`;
    out.push(`    if (init.${field} !== undefined) m.${field} = ${value};`);
  }
  out.push('    return m;', '  }');
}
