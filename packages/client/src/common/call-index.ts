/**
 * Finds an earlier pending call that shares a key with a given call (`call-order.ts`), in logarithmic time. Single keys
 * are compared through a map. Ranges are compared through interval trees, in which a call's single keys count as the one
 * interval from the lowest to the highest, so that a large batch costs only one node.
 */
import { isBytes, type KeySpan, latin1, TransientMap } from '@tessera/base';

/** Sorts after every latin1 string. */
const UNBOUNDED = '\u0100';

interface Interval {
  readonly start: string;
  readonly end: string;
}

/** The keys and ranges of one call, as latin1 strings. */
export class KeySet {
  readonly keys: string[] = [];
  readonly ranges: Interval[] = [];
  /** The smallest interval that contains `keys`. */
  readonly hull: Interval | undefined;
  #isSorted = false;

  constructor(parts: Iterable<Uint8Array | KeySpan>) {
    let [lowest, highest] = [UNBOUNDED, ''];
    for (const part of parts) {
      if (isBytes(part)) {
        const key = latin1(part);
        this.keys.push(key);
        if (key < lowest) lowest = key;
        if (key > highest) highest = key;
      } else this.ranges.push({ start: latin1(part.start), end: latin1(part.end) || UNBOUNDED });
    }
    this.hull = this.keys.length === 0 ? undefined : { start: lowest, end: `${highest}\0` };
  }

  hasKeyIn({ start, end }: Interval): boolean {
    if (!this.#isSorted) this.keys.sort();
    this.#isSorted = true;
    const first = this.keys[countWhile(this.keys, (key) => key < start)];
    return first !== undefined && first < end;
  }
}

export interface Indexed {
  /** The position in the order of the calls. */
  readonly id: number;
  /** Calls from this position on do not find the ranges of this one. It must not change while the call is indexed. */
  readonly visibleUntil: number;
}

export interface IndexEntry<Call> {
  readonly call: Call;
  readonly set: KeySet;
  readonly nodes: TreeNode<Call>[];
}

export class CallIndex<Call extends Indexed> {
  /** The calls that name each single key, in the order of their positions. */
  readonly #byKey = new TransientMap<string, Call[]>();
  #hulls: Tree<Call>;
  #ranges: Tree<Call>;
  #size = 0;
  #priority = 0;

  add(call: Call, set: KeySet): IndexEntry<Call> {
    const entry: IndexEntry<Call> = { call, set, nodes: [] };
    for (const range of set.ranges) this.#ranges = insert(this.#ranges, this.#newNode(entry, range));
    if (set.hull !== undefined) this.#hulls = insert(this.#hulls, this.#newNode(entry, set.hull));
    for (const key of set.keys) {
      const calls = this.#byKey.get(key);
      if (calls === undefined) this.#byKey.set(key, [call]);
      else calls.splice(countBefore(calls, call.id), 0, call);
    }
    this.#size++;
    return entry;
  }

  #newNode(entry: IndexEntry<Call>, interval: Interval): TreeNode<Call> {
    // A linear congruential generator with a full period, so the priorities are distinct and runs are repeatable.
    this.#priority = (Math.imul(this.#priority, 1_103_515_245) + 12_345) & 0x3fff_ffff;
    const node = new TreeNode(entry, interval, this.#priority);
    entry.nodes.push(node);
    return node;
  }

  remove({ call, set, nodes }: IndexEntry<Call>): void {
    for (const [i, node] of nodes.entries()) {
      if (i < set.ranges.length) this.#ranges = remove(this.#ranges, node);
      else this.#hulls = remove(this.#hulls, node);
    }
    for (const key of set.keys) {
      const calls = this.#byKey.get(key) as Call[];
      if (calls.length === 1) this.#byKey.delete(key);
      else calls.splice(countBefore(calls, call.id), 1);
    }
    this.#size--;
  }

  /**
   * Returns a call before the position `id` that overlaps with `set` and passes `test`. Among the calls of a range, the
   * choice is random. A call that waits for each result in turn therefore asks only a logarithmic number of times.
   */
  findBefore(id: number, set: KeySet, test: (call: Call) => boolean = always): Call | undefined {
    if (this.#size === 0) return undefined;
    let last: Call | undefined;
    for (const key of set.keys) {
      const calls = this.#byKey.get(key);
      const call = calls?.[countBefore(calls, id) - 1];
      if (call !== undefined && (last === undefined || call.id > last.id) && test(call)) last = call;
    }
    if (last === undefined && set.hull !== undefined && this.#ranges !== undefined)
      last = find(this.#ranges, set.hull, id, (node) => set.hasKeyIn(node) && test(node.entry.call));
    for (const range of set.ranges) {
      last ??= find(this.#ranges, range, id, ({ entry }) => test(entry.call));
      last ??= find(this.#hulls, range, id, ({ entry }) => test(entry.call) && entry.set.hasKeyIn(range));
    }
    return last;
  }

  /** The calls that name the single key `key`, in the order of their positions. */
  callsOf(key: string): readonly Call[] {
    return this.#byKey.get(key) ?? [];
  }
}

const always = (): boolean => true;

function countBefore(calls: readonly Indexed[], id: number): number {
  return countWhile(calls, (call) => call.id < id);
}

/** Returns the number of leading items that pass `test`. No later item may pass it. */
function countWhile<T>(items: readonly T[], test: (item: T) => boolean): number {
  let low = 0;
  for (let high = items.length; low < high; ) {
    const middle = (low + high) >>> 1;
    if (test(items[middle] as T)) low = middle + 1;
    else high = middle;
  }
  return low;
}

// The interval trees are treaps, ordered by the start of the interval and then by the position of the call.

type Tree<Call> = TreeNode<Call> | undefined;

class TreeNode<Call> implements Interval {
  readonly entry: IndexEntry<Call>;
  readonly start: string;
  readonly end: string;
  readonly id: number;
  readonly visibleUntil: number;
  readonly priority: number;
  left: Tree<Call> = undefined;
  right: Tree<Call> = undefined;
  /** The extremes of the subtree, by which a search skips it. */
  endMax: string;
  idMin: number;
  visibleUntilMax: number;

  constructor(entry: IndexEntry<Call>, { start, end }: Interval, priority: number) {
    const { id, visibleUntil } = entry.call as Indexed;
    this.entry = entry;
    this.start = start;
    this.end = this.endMax = end;
    this.id = this.idMin = id;
    this.visibleUntil = this.visibleUntilMax = visibleUntil;
    this.priority = priority;
  }

  precedes(other: TreeNode<Call>): boolean {
    if (this.start !== other.start) return this.start < other.start;
    return this.id !== other.id ? this.id < other.id : this.priority < other.priority;
  }

  withChildren(left: Tree<Call>, right: Tree<Call>): this {
    this.left = left;
    this.right = right;
    this.endMax = this.end;
    this.idMin = this.id;
    this.visibleUntilMax = this.visibleUntil;
    if (left !== undefined) this.#include(left);
    if (right !== undefined) this.#include(right);
    return this;
  }

  #include({ endMax, idMin, visibleUntilMax }: TreeNode<Call>): void {
    if (endMax > this.endMax) this.endMax = endMax;
    if (idMin < this.idMin) this.idMin = idMin;
    if (visibleUntilMax > this.visibleUntilMax) this.visibleUntilMax = visibleUntilMax;
  }
}

function insert<Call>(tree: Tree<Call>, node: TreeNode<Call>): TreeNode<Call> {
  if (tree === undefined) return node;
  if (node.precedes(tree)) {
    const left = insert(tree.left, node);
    if (left.priority < tree.priority) return tree.withChildren(left, tree.right);
    return left.withChildren(left.left, tree.withChildren(left.right, tree.right));
  }
  const right = insert(tree.right, node);
  if (right.priority < tree.priority) return tree.withChildren(tree.left, right);
  return right.withChildren(tree.withChildren(tree.left, right.left), right.right);
}

function remove<Call>(tree: Tree<Call>, node: TreeNode<Call>): Tree<Call> {
  if (tree === undefined || tree === node) return join(node.left, node.right);
  return node.precedes(tree)
    ? tree.withChildren(remove(tree.left, node), tree.right)
    : tree.withChildren(tree.left, remove(tree.right, node));
}

function join<Call>(left: Tree<Call>, right: Tree<Call>): Tree<Call> {
  if (left === undefined || right === undefined) return left ?? right;
  return left.priority > right.priority
    ? left.withChildren(left.left, join(left.right, right))
    : right.withChildren(join(left, right.left), right.right);
}

function find<Call>(
  tree: Tree<Call>,
  interval: Interval,
  id: number,
  test: (node: TreeNode<Call>) => boolean,
): Call | undefined {
  if (tree === undefined || tree.idMin >= id || tree.visibleUntilMax <= id || tree.endMax <= interval.start)
    return undefined;
  if (tree.start >= interval.end) return find(tree.left, interval, id, test);
  if (tree.id < id && id < tree.visibleUntil && tree.end > interval.start && test(tree)) return tree.entry.call;
  return find(tree.left, interval, id, test) ?? find(tree.right, interval, id, test);
}
