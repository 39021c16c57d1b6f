/**
 * Finds an earlier pending call that shares a key with a given call (`call-order.ts`), in logarithmic time. Single keys
 * are compared through a map. Ranges are compared through interval trees, in which a call's single keys count as the one
 * interval from the lowest to the highest, so that a large batch costs only one node.
 */
import { isBytes, type KeySpan, latin1, lowerBound, partitionPoint, TransientMap } from '@tessera/base';

/** Sorts after every latin1 string. */
const UNBOUNDED = '\u0100';

const ALL_TAGS = -1;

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
    const first = this.keys[lowerBound(this.keys, start)];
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
  readonly tags: number;
  readonly nodes: TreeNode<Call>[];
}

export class CallIndex<Call extends Indexed> {
  /** The calls that name each single key, in the order of their positions. */
  readonly #byKey = new TransientMap<string, Call[]>();
  #hulls: Tree<Call>;
  #ranges: Tree<Call>;
  #size = 0;
  #priority = 0;

  /** `tags` is a bit mask, by which a search of a range can skip the call. */
  add(call: Call, set: KeySet, tags: number = ALL_TAGS): IndexEntry<Call> {
    const entry: IndexEntry<Call> = { call, set, tags, nodes: [] };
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
   * Returns a call before the position `id` that overlaps with `set` and passes `test`. In a range, only calls with one of
   * the `tags` are tested, and the choice is random. A call that waits for each result in turn therefore searches only a
   * logarithmic number of times.
   */
  findBefore(
    id: number,
    set: KeySet,
    test: (call: Call) => boolean = always,
    tags: number = ALL_TAGS,
  ): Call | undefined {
    if (this.#size === 0) return undefined;
    let last: Call | undefined;
    for (const key of set.keys) {
      const calls = this.#byKey.get(key);
      const call = calls?.[countBefore(calls, id) - 1];
      if (call !== undefined && (last === undefined || call.id > last.id) && test(call)) last = call;
    }
    if (last === undefined && set.hull !== undefined && this.#ranges !== undefined)
      last = find(this.#ranges, set.hull, id, tags, (node) => set.hasKeyIn(node) && test(node.entry.call));
    for (const range of set.ranges) {
      last ??= find(this.#ranges, range, id, tags, ({ entry }) => test(entry.call));
      last ??= find(this.#hulls, range, id, tags, ({ entry }) => test(entry.call) && entry.set.hasKeyIn(range));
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
  return partitionPoint(calls.length, (at) => (calls[at] as Indexed).id < id);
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
  allTags: number;

  constructor(entry: IndexEntry<Call>, { start, end }: Interval, priority: number) {
    const { id, visibleUntil } = entry.call as Indexed;
    this.entry = entry;
    this.start = start;
    this.end = this.endMax = end;
    this.id = this.idMin = id;
    this.visibleUntil = this.visibleUntilMax = visibleUntil;
    this.priority = priority;
    this.allTags = entry.tags;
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
    this.allTags = this.entry.tags;
    if (left !== undefined) this.#include(left);
    if (right !== undefined) this.#include(right);
    return this;
  }

  #include({ endMax, idMin, visibleUntilMax, allTags }: TreeNode<Call>): void {
    this.allTags |= allTags;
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
  tags: number,
  test: (node: TreeNode<Call>) => boolean,
): Call | undefined {
  if (tree === undefined || tree.idMin >= id || tree.visibleUntilMax <= id || tree.endMax <= interval.start)
    return undefined;
  if (tags !== ALL_TAGS && (tree.allTags & tags) === 0) return undefined;
  if (tree.start >= interval.end) return find(tree.left, interval, id, tags, test);
  if (tree.id < id && id < tree.visibleUntil && tree.end > interval.start && test(tree)) return tree.entry.call;
  return find(tree.left, interval, id, tags, test) ?? find(tree.right, interval, id, tags, test);
}
