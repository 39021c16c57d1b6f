/**
 * Finds an earlier latch that shares a key with a given one (`latches.ts`), in logarithmic time. Each single key has a
 * FIFO queue. Ranges are in an interval tree, in which the single keys of a latch count as the one interval from the
 * lowest to the highest, so that a large batch costs only one node.
 */
import { isBytes, type KeySpan, latin1, lowerBound, partitionPoint, TransientMap } from '@tessera/base';

/** Sorts after every latin1 string. */
const UNBOUNDED = '\u0100';
const ALL_TAGS = -1;

interface Interval {
  readonly start: string;
  readonly end: string;
}

/** Keys and ranges as latin1 strings. The keys are sorted. */
export class KeySet {
  readonly keys: string[] = [];
  readonly ranges: Interval[] = [];

  constructor(parts: Iterable<Uint8Array | KeySpan>) {
    for (const part of parts) {
      if (isBytes(part)) this.keys.push(latin1(part));
      else this.ranges.push({ start: latin1(part.start), end: latin1(part.end) || UNBOUNDED });
    }
    if (this.keys.length > 1) this.keys.sort();
  }

  /** The smallest interval that contains the single keys, of which there must be one. */
  get hull(): Interval {
    return { start: this.keys[0] as string, end: `${this.keys.at(-1)}\0` };
  }

  hasKeyIn({ start, end }: Interval): boolean {
    return (this.keys[lowerBound(this.keys, start)] ?? UNBOUNDED) < end;
  }
}

/** An item's position must not change while it is indexed. */
interface Indexed {
  readonly position: number;
  readonly set: KeySet;
}

/** A node of a treap, which is ordered by `start` and then by insertion. */
interface Node<Item> extends Interval {
  readonly item: Item;
  readonly sequence: number;
  readonly priority: number;
  readonly tags: number;
  left: Tree<Item>;
  right: Tree<Item>;
  /** The extremes of the subtree, by which a search skips it. */
  endMax: string;
  positionMin: number;
  allTags: number;
}

type Tree<Item> = Node<Item> | undefined;

export class KeyIndex<Item extends Indexed> {
  readonly #queues = new TransientMap<string, Item[]>();
  readonly #trees: Record<'hulls' | 'ranges', Tree<Item>> = { hulls: undefined, ranges: undefined };
  #sequence = 0;
  #priority = 0;

  get isEmpty(): boolean {
    return this.#trees.hulls === undefined && this.#trees.ranges === undefined;
  }

  /** The items that name the single key `key`, in the order of their positions. */
  queueOf(key: string): readonly Item[] {
    return this.#queues.get(key) ?? [];
  }

  /** Indexes `item` under `set`, and returns the function that removes it. `tags` is a bit mask for {@link findBefore}. */
  add(item: Item, set: KeySet, tags: number): () => void {
    const ranges = set.ranges.map((range) => this.#insert('ranges', item, range, tags));
    const hull = set.keys.length === 0 ? undefined : this.#insert('hulls', item, set.hull, tags);
    for (const key of set.keys) {
      const queue = this.#queues.get(key);
      if (queue === undefined) this.#queues.set(key, [item]);
      else queue.splice(countBefore(queue, item), 0, item);
    }
    return () => {
      for (const node of ranges) this.#trees.ranges = remove(this.#trees.ranges, node);
      if (hull !== undefined) this.#trees.hulls = remove(this.#trees.hulls, hull);
      for (const key of set.keys) {
        const queue = this.#queues.get(key) as Item[];
        if (queue.length === 1) this.#queues.delete(key);
        else queue.splice(countBefore(queue, item), 1);
      }
    };
  }

  #insert(tree: 'hulls' | 'ranges', item: Item, { start, end }: Interval, tags: number): Node<Item> {
    // A linear congruential generator with a full period, so the priorities are distinct and runs are repeatable.
    const priority = (this.#priority = (Math.imul(this.#priority, 1_103_515_245) + 12_345) & 0x3fff_ffff);
    const node: Node<Item> = {
      item,
      start,
      end,
      sequence: this.#sequence++,
      priority,
      tags,
      left: undefined,
      right: undefined,
      endMax: end,
      positionMin: item.position,
      allTags: tags,
    };
    this.#trees[tree] = insert(this.#trees[tree], node);
    return node;
  }

  /**
   * Returns an earlier item that overlaps with `later` and passes `test`. Of the queue of a key, only the predecessor is
   * tested. In a range, only items with one of the `tags` are tested, and the choice is random. A latch that waits for
   * each result in turn therefore searches only a logarithmic number of times.
   */
  findBefore(later: Indexed, test: (item: Item) => boolean = always, tags: number = ALL_TAGS): Item | undefined {
    if (this.isEmpty) return undefined;
    const { position, set } = later;
    const { hulls, ranges } = this.#trees;
    let found: Item | undefined;
    for (const key of set.keys) {
      const queue = this.queueOf(key);
      const item = queue[countBefore(queue, later) - 1];
      if (item !== undefined && (found === undefined || item.position > found.position) && test(item)) found = item;
    }
    if (ranges !== undefined && set.keys.length > 0)
      found ??= find(ranges, set.hull, position, tags, (node) => set.hasKeyIn(node) && test(node.item));
    for (const range of set.ranges) {
      found ??= find(ranges, range, position, tags, ({ item }) => test(item));
      found ??= find(hulls, range, position, tags, ({ item }) => item.set.hasKeyIn(range) && test(item));
    }
    return found;
  }
}

const always = (): boolean => true;

function countBefore(queue: readonly Indexed[], { position }: Indexed): number {
  return partitionPoint(queue.length, (at) => (queue[at] as Indexed).position < position);
}

function precedes<Item>(a: Node<Item>, b: Node<Item>): boolean {
  return a.start === b.start ? a.sequence < b.sequence : a.start < b.start;
}

function link<Item extends Indexed>(node: Node<Item>, left: Tree<Item>, right: Tree<Item>): Node<Item> {
  node.left = left;
  node.right = right;
  node.endMax = node.end;
  if (left !== undefined && left.endMax > node.endMax) node.endMax = left.endMax;
  if (right !== undefined && right.endMax > node.endMax) node.endMax = right.endMax;
  const { position } = node.item;
  node.positionMin = Math.min(position, left?.positionMin ?? position, right?.positionMin ?? position);
  node.allTags = node.tags | (left?.allTags ?? 0) | (right?.allTags ?? 0);
  return node;
}

function insert<Item extends Indexed>(tree: Tree<Item>, node: Node<Item>): Node<Item> {
  if (tree === undefined) return node;
  if (precedes(node, tree)) {
    const left = insert(tree.left, node);
    if (left.priority < tree.priority) return link(tree, left, tree.right);
    return link(left, left.left, link(tree, left.right, tree.right));
  }
  const right = insert(tree.right, node);
  if (right.priority < tree.priority) return link(tree, tree.left, right);
  return link(right, link(tree, tree.left, right.left), right.right);
}

function remove<Item extends Indexed>(tree: Tree<Item>, node: Node<Item>): Tree<Item> {
  if (tree === undefined || tree === node) return join(node.left, node.right);
  if (precedes(node, tree)) return link(tree, remove(tree.left, node), tree.right);
  return link(tree, tree.left, remove(tree.right, node));
}

function join<Item extends Indexed>(left: Tree<Item>, right: Tree<Item>): Tree<Item> {
  if (left === undefined || right === undefined) return left ?? right;
  if (left.priority > right.priority) return link(left, left.left, join(left.right, right));
  return link(right, join(left, right.left), right.right);
}

function find<Item extends Indexed>(
  tree: Tree<Item>,
  range: Interval,
  before: number,
  tags: number,
  test: (node: Node<Item>) => boolean,
): Item | undefined {
  if (tree === undefined || tree.positionMin >= before || tree.endMax <= range.start) return undefined;
  if (tags !== ALL_TAGS && (tree.allTags & tags) === 0) return undefined;
  if (tree.start >= range.end) return find(tree.left, range, before, tags, test);
  if (tree.item.position < before && tree.end > range.start && test(tree)) return tree.item;
  return find(tree.left, range, before, tags, test) ?? find(tree.right, range, before, tags, test);
}
