/**
 * The B+ trees that order a memtable's key entries (`memtable-entries.ts`), one per column family. With 300,000 keys, a
 * search visits one node that is not in the CPU cache, whereas a skip list visits about twenty entries. Nodes are
 * allocated contiguously from the end of the arena downward.
 *
 * A leaf holds keys. An inner node holds, for each child, the first key that the child had when it was created. The key
 * of the first child counts as lower than every key. Nodes are never freed and a leaf's first key is never removed, so
 * no leaf is empty or starts after its separator. A position (leaf and index) is valid as long as its key entry is
 * found there, which lets iterators survive writes.
 *
 * A full node splits in half. If at least half of its keys were appended in order, and so is the new key, that key
 * starts a new node instead, so sequential inserts fill nodes completely. A node receives `HALF` new keys between two
 * splits, except for one split that may directly follow such a new node. This bounds the memory of the nodes
 * ({@link treeBytesMax}).
 *
 * The cost of a search is dominated by cache misses. A node therefore stores the common prefix of its keys and the next
 * four bytes of each key in an array. A search reads a key only if those bytes are equal, which is usually the key that
 * it is looking for. The layout, in 32-bit words:
 *    +-------+------+----------+--------+-----+-----------------+--------+---------------+-----------+--------------+
 *    | count | next | previous | prefix | run | common prefix,  | newest | four bytes of | key entry | child x 64   |
 *    |       |      |          | length |     | big-endian x 10 | (leaf) | each key x 64 | x 64      | (inner only) |
 *    +-------+------+----------+--------+-----+-----------------+--------+---------------+-----------+--------------+
 * `run` counts the keys that were most recently appended in order. `newest` is an upper bound for the age of the leaf's
 * versions, where an age is a sequence number relative to the memtable's first. The four bytes are big-endian and
 * zero-padded, with the sign bit flipped so that they compare as signed integers. Unused slots hold {@link NOTHING}, so
 * a search can start without reading the count.
 */
import { COLUMN_FAMILIES, type ColumnFamily } from '../../kv-engine.ts';
import { type FrozenRange, PART_SHIFT } from './frozen-range.ts';
import { HEAD_WORDS, HEADER_WORDS, headerOf, keyEndOf, VALUE_LENGTH } from './memtable-entries.ts';

/**
 * Keys per node. Halving it adds a level, and doubling it doubles the words moved per insert without saving a level.
 */
const WIDTH = 64;
const HALF = WIDTH / 2;
const COUNT = 0;
const NEXT = 1;
const PREVIOUS = 2;
const COMMON = 3;
const RUN = 4;
const COMMON_WORDS = 5;
/**
 * Maximum stored length of the common prefix. Longer prefixes are read from a key. Adjacent TiDB record keys share 19
 * to 27 bytes.
 */
const COMMON_BYTES_MAX = 40;
const NEWEST_HERE = 15;
/** Ages saturate at this value. */
export const AGE_MAX = 0x7fff_ffff;
const PREFIXES = 16;
const ENTRIES = PREFIXES + WIDTH;
const CHILDREN = ENTRIES + WIDTH;
const LEAF_WORDS = ENTRIES + WIDTH;
const INNER_WORDS = CHILDREN + WIDTH;
/** Words per CPU cache line. */
const LINE_WORDS = 16;
const SIGN = 0x8000_0000 | 0;
const NOTHING = 0x7fff_ffff;

/** Nodes are aligned to CPU cache lines. */
const ALIGNMENT_WORDS = 16;
/** Even at 16 keys per node, this many levels hold more keys than a 2 GiB arena can. */
const LEVELS_MAX = 8;

/** Word offsets within the head of a column family's tree. */
const ROOT = 0;
const LEVELS = 1;
const FIRST_LEAF = 2;

/** The space reserved for the trees of an empty memtable. */
export const EMPTY_TREES_BYTES = (COLUMN_FAMILIES.length * LEAF_WORDS + ALIGNMENT_WORDS) * 4;
/** The worst case is one leaf per 16 keys, and one inner node per 16 children and for the first 65 keys. */
const TREE_BYTES_A_KEY = Math.ceil((LEAF_WORDS * 4) / 16 + (INNER_WORDS * 4) / 50);

/** Returns the maximum size of the nodes for this many keys, in addition to {@link EMPTY_TREES_BYTES}. */
export function treeBytesMax(keys: number): number {
  return keys * TREE_BYTES_A_KEY;
}

const NO_KEY = new Uint8Array(0);

// HOT
export class MemtableTree {
  readonly bytes: Uint8Array;
  readonly words: Int32Array;
  readonly view: DataView;
  /** The search key as zero-padded big-endian words. */
  readonly #key = new Int32Array(COMMON_BYTES_MAX / 4 + 2);
  /** Receives the result of prefetching loads, so that the compiler cannot eliminate them. */
  fetched = 0;
  /** The age of the version that is being written. */
  age = 0;
  /** The result of the last {@link locate}: the position of the key, or where it would be inserted. */
  leaf = 0;
  index = 0;
  /** The node and slot at each level of the last descent. Leaves are level 0. */
  readonly #path = new Int32Array(LEVELS_MAX);
  readonly #slots = new Int32Array(LEVELS_MAX);
  /**
   * For each column family, the leaf that is tried before a descent, or 0. It is set while consecutive keys are close to
   * each other, as those of a large transaction are, so scattered keys do not pay for the attempt.
   */
  readonly #fingers = new Int32Array(COLUMN_FAMILIES.length);
  /** For each column family, the leaf of the last descent. */
  readonly #reached = new Int32Array(COLUMN_FAMILIES.length);
  /** Whether the position came from a finger, in which case {@link #path} does not lead to it. */
  #byFinger = false;
  /** The node count per column family and level. */
  readonly #nodes = new Int32Array(COLUMN_FAMILIES.length * LEVELS_MAX);
  /** The word offset of the most recently allocated node. */
  #lowest: number;

  constructor(bytes: Uint8Array, words: Int32Array, view: DataView) {
    this.bytes = bytes;
    this.words = words;
    this.view = view;
    this.#lowest = this.words.length - (this.words.length % ALIGNMENT_WORDS);
  }

  /** The memory used by the nodes. */
  get treeBytes(): number {
    return (this.words.length - this.#lowest) * 4;
  }

  /** Searches for `key[start, end)` and returns whether it exists. */
  locate(cf: ColumnFamily, key: Uint8Array, start: number, end: number): boolean {
    const root = this.words[cf * HEAD_WORDS + ROOT] as number;
    this.index = 0;
    this.leaf = root;
    if (root === 0) return false;
    this.#setKey(key, start, end);
    return this.#find(cf, key, start, end);
  }

  /** Like {@link locate}, with a shortcut for appends. `view` is a view of `key`. */
  locateToWrite(cf: ColumnFamily, key: Uint8Array, view: DataView, start: number, end: number): boolean {
    const leaf = this.#fingers[cf] as number;
    if (leaf === 0) return this.locate(cf, key, start, end);
    this.#setKeyToWrite(key, view, start, end);
    const count = this.words[leaf + COUNT] as number;
    if (!this.#isJustAfter(leaf, count, key, start, end)) return this.#find(cf, key, start, end);
    this.leaf = leaf;
    this.index = count;
    this.#byFinger = true;
    return false;
  }

  /** Finds the position of the search key in a tree that is not empty. */
  #find(cf: ColumnFamily, key: Uint8Array, start: number, end: number): boolean {
    const { words } = this;
    const finger = this.#fingers[cf] as number;
    if (finger !== 0) {
      const at = this.#search(finger, key, start, end);
      const index = at >= 0 ? at : ~at;
      const next = words[finger + NEXT] as number;
      // The first key of a leaf is its separator, so the leaf ends just before the first key of the next one.
      const isHere =
        index < (words[finger + COUNT] as number)
          ? at !== ~0 || words[finger + PREVIOUS] === 0
          : next === 0 || this.#compareFrom(words[next + ENTRIES] as number, key, start, end, 0) > 0;
      if (isHere) {
        this.leaf = finger;
        this.index = index;
        this.#byFinger = true;
        return at >= 0;
      }
    }
    const isThere = this.#descend(cf, key, start, end);
    const { leaf } = this;
    const isNear = leaf === this.#reached[cf] || (finger !== 0 && words[finger + NEXT] === leaf);
    this.#fingers[cf] = isNear ? leaf : 0;
    this.#reached[cf] = leaf;
    return isThere;
  }

  /** Descends from the root to the position of the search key, and records the path. */
  #descend(cf: ColumnFamily, key: Uint8Array, start: number, end: number): boolean {
    const { words } = this;
    let node = words[cf * HEAD_WORDS + ROOT] as number;
    this.#byFinger = false;
    for (let level = words[cf * HEAD_WORDS + LEVELS] as number; level > 0; level--) {
      const at = this.#search(node, key, start, end);
      const slot = at >= 0 ? at : Math.max(0, ~at - 1);
      this.#path[level] = node;
      this.#slots[level] = slot;
      node = words[node + CHILDREN + slot] as number;
    }
    this.#fetchLeaf(node);
    const at = this.#search(node, key, start, end);
    this.leaf = node;
    this.index = at >= 0 ? at : ~at;
    return at >= 0;
  }

  /** Searches for the key of a key entry. */
  locateEntry(cf: ColumnFamily, entry: number): boolean {
    return this.locate(cf, this.bytes, entry, keyEndOf(this.words, entry));
  }

  firstLeaf(cf: ColumnFamily): number {
    return this.words[cf * HEAD_WORDS + FIRST_LEAF] as number;
  }

  lastLeaf(cf: ColumnFamily): number {
    const { words } = this;
    let node = words[cf * HEAD_WORDS + ROOT] as number;
    for (let level = words[cf * HEAD_WORDS + LEVELS] as number; level > 0; level--) {
      node = words[node + CHILDREN + (words[node + COUNT] as number) - 1] as number;
    }
    return node;
  }

  /** Inserts a key entry at the position where {@link locateToWrite} has just failed to find its key. */
  addKey(cf: ColumnFamily, entry: number): void {
    const { words } = this;
    const head = cf * HEAD_WORDS;
    if (words[head + ROOT] === 0) {
      const leaf = this.#newNode(cf, 0);
      words[head + ROOT] = leaf;
      words[head + FIRST_LEAF] = leaf;
      this.leaf = leaf;
    }
    const count = words[this.leaf + COUNT] as number;
    // A split needs the path from the root.
    if (count === WIDTH && this.#byFinger) this.#descend(cf, this.bytes, entry, keyEndOf(words, entry));
    const { leaf, index } = this;
    this.#insert(cf, 0, leaf, index, entry, 0);
    if (index === count) this.#fingers[cf] = count < WIDTH ? leaf : (words[leaf + NEXT] as number);
  }

  /** Returns the maximum node memory needed to add `keys` keys to a tree that has `present` keys. */
  growthBytesMax(present: number, keys: number): number {
    let levels = 0;
    for (let cf = 0; cf < COLUMN_FAMILIES.length; cf++) {
      levels = Math.max(levels, this.words[cf * HEAD_WORDS + LEVELS] as number);
    }
    // Two bounds apply: each key splits at most one node per level, and the whole tree is bounded by `treeBytesMax`.
    const few = keys * (LEAF_WORDS + (levels + 1) * INNER_WORDS) * 4;
    return Math.min(few, EMPTY_TREES_BYTES + treeBytesMax(present + keys) - this.treeBytes);
  }

  /**
   * Samples the keys in a range from the highest level that has at least `wanted` entries, using a stride if it has
   * many more. Calls `callback` with each sampled entry and the number of keys that it represents.
   */
  sample(
    cf: ColumnFamily,
    keys: number,
    wanted: number,
    start: Uint8Array | undefined,
    end: Uint8Array | undefined,
    callback: (entry: number, keys: number) => void,
  ): void {
    const { words } = this;
    let level = words[cf * HEAD_WORDS + LEVELS] as number;
    while (level > 0 && this.#entriesOf(cf, level, keys) < wanted) level--;
    const entries = this.#entriesOf(cf, level, keys);
    const stride = Math.max(1, Math.floor(entries / (2 * wanted)));
    const last = end === undefined ? 0 : this.#nodeAt(cf, level, end);
    const beyond = this.#slots[level] as number;
    let node = this.#nodeAt(cf, level, start ?? NO_KEY);
    let at = (this.#slots[level] as number) + (stride >>> 1);
    for (;;) {
      const count = node === last ? beyond : (words[node + COUNT] as number);
      for (; at < count; at += stride) callback(words[node + ENTRIES + at] as number, (keys / entries) * stride);
      if (node === last) return;
      at -= count;
      node = words[node + NEXT] as number;
      if (node === 0) return;
    }
  }

  /** Copies the key entries of `[lower, upper)`, which must not be inverted. It reads only nodes, and no entry between the bounds. */
  copyRange(cf: ColumnFamily, lower: Uint8Array, upper: Uint8Array): Pick<FrozenRange, 'keys' | 'ages'> {
    const { words } = this;
    this.locate(cf, upper, 0, upper.length);
    const { leaf: lastLeaf, index: end } = this;
    this.locate(cf, lower, 0, lower.length);
    let { leaf, index } = this;
    let count = end - index;
    for (let node = leaf; node !== lastLeaf; node = this.nextNode(node)) count += this.count(node);
    const keys = new Int32Array(count);
    const ages = new Int32Array((count >> PART_SHIFT) + 1);
    for (let at = 0; at < count; leaf = this.nextNode(leaf), index = 0) {
      const to = Math.min(count, at + this.count(leaf) - index);
      for (let part = at >> PART_SHIFT; part << PART_SHIFT < to; part++) {
        ages[part] = Math.max(ages[part] as number, this.newestAge(leaf));
      }
      for (let from = leaf + ENTRIES + index; at < to;) keys[at++] = words[from++] as number;
    }
    return { keys, ages };
  }

  #entriesOf(cf: ColumnFamily, level: number, keys: number): number {
    return level === 0 ? keys : (this.#nodes[cf * LEVELS_MAX + level - 1] as number);
  }

  /** Returns the node of a level in which a key belongs, and stores its slot in `#slots`. */
  #nodeAt(cf: ColumnFamily, level: number, key: Uint8Array): number {
    this.#setKey(key, 0, key.length);
    this.#descend(cf, key, 0, key.length);
    if (level > 0) return this.#path[level] as number;
    this.#slots[0] = this.index;
    return this.leaf;
  }

  /** Inserts an entry, with its child if the node is an inner node, at slot `at`. Splits the node if it is full. */
  #insert(cf: ColumnFamily, level: number, node: number, at: number, entry: number, child: number): void {
    const { words } = this;
    const count = words[node + COUNT] as number;
    if (count < WIDTH) {
      this.#place(node, count, at, entry, child);
      return;
    }
    const inOrder = at === WIDTH && (words[node + RUN] as number) >= HALF;
    const keep = inOrder ? WIDTH : HALF;
    const right = this.#newNode(cf, level);
    this.#split(node, right, keep, level > 0);
    if (at > keep || inOrder) this.#place(right, WIDTH - keep, at - keep, entry, child);
    else this.#place(node, keep, at, entry, child);
    this.#addNode(cf, level + 1, node, right);
  }

  /** Adds the new node `right`, which was split off `node`, to the parent level. */
  #addNode(cf: ColumnFamily, level: number, node: number, right: number): void {
    const { words } = this;
    const head = cf * HEAD_WORDS;
    const entry = words[right + ENTRIES] as number;
    if (level <= (words[head + LEVELS] as number)) {
      const parent = this.#path[level] as number;
      const slot = this.#slots[level] as number;
      if (slot === 0) this.#replaceFirst(parent, words[node + ENTRIES] as number);
      this.#insert(cf, level, parent, slot + 1, entry, right);
      return;
    }
    const root = this.#newNode(cf, level);
    words[head + ROOT] = root;
    words[head + LEVELS] = level;
    this.#place(root, 0, 0, words[node + ENTRIES] as number, node);
    this.#place(root, 1, 1, entry, right);
  }

  #newNode(cf: ColumnFamily, level: number): number {
    this.#lowest -= level === 0 ? LEAF_WORDS : INNER_WORDS;
    this.#clear(this.#lowest);
    const counted = cf * LEVELS_MAX + level;
    this.#nodes[counted] = (this.#nodes[counted] as number) + 1;
    return this.#lowest;
  }

  /** Returns the key entry in a slot, or 0 if the slot is unused. */
  entryAt(node: number, index: number): number {
    const { words } = this;
    return index < (words[node + COUNT] as number) ? (words[node + ENTRIES + index] as number) : 0;
  }

  /** Returns the next node of the level, or 0. */
  nextNode(node: number): number {
    return this.words[node + NEXT] as number;
  }

  /**
   * Prefetches the entries of a leaf that an iterator enters. They are scattered over the arena, and independent loads
   * overlap their cache misses.
   */
  fetch(leaf: number): void {
    const { words } = this;
    const entries = leaf + ENTRIES;
    const first = headerOf(words[entries] as number);
    const bytes = ((words[first] as number) >>> 4) + (words[first + VALUE_LENGTH] as number);
    // Assume that all entries are about as long as the first. After three cache lines, the hardware prefetcher takes
    // over.
    const third = Math.min(HEADER_WORDS + (bytes >>> 2), 2 * LINE_WORDS);
    let sum = 0;
    for (let i = entries + (words[leaf + COUNT] as number) - 1; i >= entries; i--) {
      const header = headerOf(words[i] as number);
      sum += (words[header] as number) + (words[header + LINE_WORDS] as number) + (words[header + third] as number);
    }
    this.fetched = sum | 0;
  }

  /** Returns the previous node of the level, or 0. */
  previousNode(node: number): number {
    return this.words[node + PREVIOUS] as number;
  }

  count(node: number): number {
    return this.words[node + COUNT] as number;
  }

  /** Returns the length of a prefix that all keys of the node share. */
  commonIn(node: number): number {
    return this.words[node + COMMON] as number;
  }

  /** Returns an upper bound for the ages in the leaf, unless it has saturated at {@link AGE_MAX}. */
  newestAge(leaf: number): number {
    return this.words[leaf + NEWEST_HERE] as number;
  }

  /** Records that a key of the leaf has received a new version. */
  noteAge(leaf: number): void {
    this.words[leaf + NEWEST_HERE] = this.age;
  }

  /** Sets the search key to `key[start, end)`. */
  #setKey(key: Uint8Array, start: number, end: number): void {
    const into = this.#key;
    let at = start;
    let i = 0;
    for (; i < into.length && at + 4 <= end; i++, at += 4) {
      into[i] =
        ((key[at] as number) << 24) |
        ((key[at + 1] as number) << 16) |
        ((key[at + 2] as number) << 8) |
        (key[at + 3] as number);
    }
    this.#endKey(i, key, at, end);
  }

  /** Like `#setKey`, but reads whole words through `view`. */
  #setKeyToWrite(key: Uint8Array, view: DataView, start: number, end: number): void {
    const into = this.#key;
    let at = start;
    let i = 0;
    for (; i < into.length && at + 4 <= end; i++, at += 4) into[i] = view.getInt32(at);
    this.#endKey(i, key, at, end);
  }

  /** Stores the last partial word of the search key, and zero-fills the rest. */
  #endKey(from: number, key: Uint8Array, at: number, end: number): void {
    const into = this.#key;
    let i = from;
    if (i < into.length) into[i++] = wordAt(key, at, end);
    while (i < into.length) into[i++] = 0;
  }

  /** Returns the slot of the search key, or the bitwise complement of its insertion point if it is absent. */
  #search(node: number, key: Uint8Array, start: number, end: number): number {
    const { words } = this;
    const common = words[node + COMMON] as number;
    if (!this.#shares(node, common, key, start, end)) return this.#searchOutside(node, key, start, end);
    const prefix = this.#prefix(common, key, start, end);
    const prefixes = node + PREFIXES;
    let low = 0;
    for (let step = HALF; step > 0; step >>= 1)
      low += step & -Number((words[prefixes + low + step - 1] as number) < prefix);
    if ((words[prefixes + low] as number) < prefix) low++;
    // Keys with equal bytes here are usually MVCC versions of one key, and the newest is usually wanted, so try the
    // first one first.
    for (let high = words[node + COUNT] as number, middle = low; low < high; middle = (low + high) >>> 1) {
      const isSame = words[prefixes + middle] === prefix;
      const order = isSame ? this.#compareFrom(words[node + ENTRIES + middle] as number, key, start, end, common) : 1;
      if (order === 0) return middle;
      if (order < 0) low = middle + 1;
      else high = middle;
    }
    return ~low;
  }

  /** Like `#compare` for the search key, but compares whole words where possible. */
  #compareFrom(entry: number, key: Uint8Array, start: number, end: number, known: number): number {
    const mine = this.#key;
    const whole = Math.min(Math.min(keyEndOf(this.words, entry) - entry, end - start) >>> 2, mine.length);
    let i = known >>> 2;
    for (; i < whole; i++) {
      const other = this.view.getInt32(entry + i * 4);
      if (other !== mine[i]) return (other ^ SIGN) < ((mine[i] as number) ^ SIGN) ? -1 : 1;
    }
    return this.#compare(entry, key, start, end, i * 4);
  }

  /** Prefetches a leaf, so that a search does not wait for its cache lines one at a time. */
  #fetchLeaf(leaf: number): void {
    const { words } = this;
    let sum = 0;
    for (let at = leaf; at < leaf + LEAF_WORDS; at += LINE_WORDS) sum |= words[at] as number;
    this.fetched = sum & 1;
  }

  /**
   * Whether the search key belongs directly after the last key of this leaf. Returns false if the key lacks the leaf's
   * common prefix.
   */
  #isJustAfter(leaf: number, count: number, key: Uint8Array, start: number, end: number): boolean {
    const { words } = this;
    const common = words[leaf + COMMON] as number;
    if (!this.#shares(leaf, common, key, start, end)) return false;
    const last = words[leaf + PREFIXES + count - 1] as number;
    const prefix = this.#prefix(common, key, start, end);
    if (prefix < last) return false;
    if (prefix === last && this.#compare(words[leaf + ENTRIES + count - 1] as number, key, start, end, common) >= 0) {
      return false;
    }
    const next = words[leaf + NEXT] as number;
    return next === 0 || this.#compare(words[next + ENTRIES] as number, key, start, end, 0) > 0;
  }

  /** Returns the four bytes of the search key that follow the common prefix, encoded as in a node. */
  #prefix(common: number, key: Uint8Array, start: number, end: number): number {
    if (common > COMMON_BYTES_MAX) return wordAt(key, start + common, end) ^ SIGN;
    const i = common >>> 2;
    const shift = (common & 3) * 8;
    return (((this.#key[i] as number) << shift) | (((this.#key[i + 1] as number) >>> 1) >>> (31 - shift))) ^ SIGN;
  }

  /** Whether the search key starts with the node's common prefix. */
  #shares(node: number, common: number, key: Uint8Array, start: number, end: number): boolean {
    if (end - start < common) return false;
    const { words } = this;
    const mine = this.#key;
    const kept = Math.min(common, COMMON_BYTES_MAX);
    const whole = kept >>> 2;
    const at = node + COMMON_WORDS;
    for (let i = 0; i < whole; i++) if (mine[i] !== words[at + i]) return false;
    const rest = (kept & 3) * 8;
    if (rest !== 0 && ((mine[whole] as number) ^ (words[at + whole] as number)) >>> (32 - rest) !== 0) return false;
    if (common === kept) return true;
    const first = words[node + ENTRIES] as number;
    for (let i = kept; i < common; i++) if (this.bytes[first + i] !== key[start + i]) return false;
    return true;
  }

  /** A key without the node's common prefix sorts before or after all of the node's keys. */
  #searchOutside(node: number, key: Uint8Array, start: number, end: number): number {
    const order = this.#compare(this.words[node + ENTRIES] as number, key, start, end, 0);
    return ~(order > 0 ? 0 : (this.words[node + COUNT] as number));
  }

  /** Moves the keys from slot `keep` on into the new node `right`, and links it after `node`. */
  #split(node: number, right: number, keep: number, inner: boolean): void {
    const { words } = this;
    const next = words[node + NEXT] as number;
    words[right + NEXT] = next;
    words[right + PREVIOUS] = node;
    words[node + NEXT] = right;
    if (next !== 0) words[next + PREVIOUS] = right;
    for (let i = COMMON; i < PREFIXES; i++) words[right + i] = words[node + i] as number;
    for (let i = keep; i < WIDTH; i++) {
      words[right + PREFIXES + i - keep] = words[node + PREFIXES + i] as number;
      words[right + ENTRIES + i - keep] = words[node + ENTRIES + i] as number;
      if (inner) words[right + CHILDREN + i - keep] = words[node + CHILDREN + i] as number;
      words[node + PREFIXES + i] = NOTHING;
    }
    words[node + COUNT] = keep;
    words[right + COUNT] = WIDTH - keep;
    words[node + RUN] = 0;
    words[right + RUN] = 0;
    this.#narrow(node);
    this.#narrow(right);
  }

  /** Initializes an empty node. */
  #clear(node: number): void {
    const { words } = this;
    for (let i = 0; i < PREFIXES; i++) words[node + i] = 0;
    for (let i = 0; i < WIDTH; i++) words[node + PREFIXES + i] = NOTHING;
  }

  /** Inserts an entry into a node that is not full. */
  #place(node: number, count: number, at: number, entry: number, child: number): void {
    const { words } = this;
    for (let i = node + PREFIXES + count; i > node + PREFIXES + at; i--) words[i] = words[i - 1] as number;
    for (let i = node + ENTRIES + count; i > node + ENTRIES + at; i--) words[i] = words[i - 1] as number;
    words[node + ENTRIES + at] = entry;
    if (child !== 0) {
      for (let i = node + CHILDREN + count; i > node + CHILDREN + at; i--) words[i] = words[i - 1] as number;
      words[node + CHILDREN + at] = child;
    }
    words[node + COUNT] = count + 1;
    words[node + NEWEST_HERE] = this.age;
    words[node + RUN] = at === count ? (words[node + RUN] as number) + 1 : 0;
    words[node + PREFIXES + at] =
      wordAt(this.bytes, entry + (words[node + COMMON] as number), keyEndOf(this.words, entry)) ^ SIGN;
    this.#widen(node, count, at);
    // If the four bytes are equal for all keys, they are useless, so try to extend the common prefix.
    if ((count & 3) === 3 && words[node + PREFIXES] === words[node + PREFIXES + count]) this.#narrow(node);
  }

  /** Removes a key from a leaf. */
  remove(leaf: number, at: number): void {
    const { words } = this;
    const last = (words[leaf + COUNT] as number) - 1;
    for (let i = leaf + PREFIXES + at; i < leaf + PREFIXES + last; i++) {
      words[i] = words[i + 1] as number;
      words[i + WIDTH] = words[i + WIDTH + 1] as number;
    }
    words[leaf + PREFIXES + last] = NOTHING;
    words[leaf + COUNT] = last;
    words[leaf + RUN] = Math.min(words[leaf + RUN] as number, last);
  }

  /**
   * Updates the first key of an inner node to keep its keys sorted, because its first child may have received lower
   * keys.
   */
  #replaceFirst(node: number, entry: number): void {
    const { words } = this;
    words[node + ENTRIES] = entry;
    const last = words[node + ENTRIES + (words[node + COUNT] as number) - 1] as number;
    this.#setCommon(node, Math.min(words[node + COMMON] as number, this.commonBytes(entry, last)));
  }

  /** Shortens the common prefix if the new key at slot `at` does not share it. */
  #widen(node: number, count: number, at: number): void {
    const { words } = this;
    const common = words[node + COMMON] as number;
    // Only a key at either end can shorten it, because a key between two keys has their common prefix.
    if (common === 0 || (at !== 0 && at !== count)) return;
    // An empty node inherited its prefix from its full predecessor, so compare with the last key of that node.
    const of = count === 0 ? (words[node + PREVIOUS] as number) + WIDTH - 1 : at === 0 ? node + 1 : node;
    const shared = this.commonBytes(words[node + ENTRIES + at] as number, words[of + ENTRIES] as number);
    if (shared < common) this.#setCommon(node, shared);
  }

  /**
   * Extends the common prefix after the keys have become fewer or closer. A gain of one byte is not worth reading the
   * keys.
   */
  #narrow(node: number): void {
    const { words } = this;
    const count = words[node + COUNT] as number;
    if (count < 2) return;
    const same = (words[node + PREFIXES] as number) ^ (words[node + PREFIXES + count - 1] as number);
    if (Math.clz32(same) < 16) return;
    const common = this.commonBytes(words[node + ENTRIES] as number, words[node + ENTRIES + count - 1] as number);
    if (common > (words[node + COMMON] as number)) this.#setCommon(node, common);
  }

  #setCommon(node: number, common: number): void {
    const { words, bytes } = this;
    words[node + COMMON] = common;
    const first = words[node + ENTRIES] as number;
    for (let i = 0; i < COMMON_BYTES_MAX; i += 4) {
      words[node + COMMON_WORDS + (i >>> 2)] = wordAt(bytes, first + i, first + common);
    }
    for (let i = (words[node + COUNT] as number) - 1; i >= 0; i--) {
      const entry = words[node + ENTRIES + i] as number;
      words[node + PREFIXES + i] = wordAt(bytes, entry + common, keyEndOf(this.words, entry)) ^ SIGN;
    }
  }

  /** Compares the key of a key entry with `key[start, end)`. The first `known` bytes are known to be equal. */
  #compare(keyEntry: number, key: Uint8Array, start: number, end: number, known: number): number {
    const { bytes } = this;
    const length = (this.words[headerOf(keyEntry)] as number) >>> 4;
    const shorter = Math.min(length, end - start);
    for (let i = known; i < shorter; i++) {
      const diff = (bytes[keyEntry + i] as number) - (key[start + i] as number);
      if (diff !== 0) return diff;
    }
    return length - (end - start);
  }

  /** Returns the length of the common prefix of two key entries. */
  commonBytes(a: number, b: number): number {
    const { words } = this;
    const length = Math.min(keyEndOf(this.words, a) - a, keyEndOf(this.words, b) - b);
    for (let i = 0; i < length; i += 4) {
      const difference = (words[(a + i) >>> 2] as number) ^ (words[(b + i) >>> 2] as number);
      // Words are little-endian, so the first byte is the least significant.
      if (difference !== 0) return Math.min(length, i + ((31 - Math.clz32(difference & -difference)) >>> 3));
    }
    return length;
  }
}

/** Reads four big-endian bytes at `at`, treating the bytes from `end` on as zero. */
function wordAt(bytes: Uint8Array, at: number, end: number): number {
  if (at + 4 <= end) {
    return (
      ((bytes[at] as number) << 24) |
      ((bytes[at + 1] as number) << 16) |
      ((bytes[at + 2] as number) << 8) |
      (bytes[at + 3] as number)
    );
  }
  let word = 0;
  for (let i = at, shift = 24; i < end; i++, shift -= 8) word |= (bytes[i] as number) << shift;
  return word;
}
