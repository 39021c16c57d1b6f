/**
 * The order of a memtable's keys: a B+ tree a family, of nodes as in `memtable-nodes.ts`, over key entries as in `memtable-entries.ts`. Three
 * hundred thousand keys cost a search one node that is not cached, where a skip list visits some twenty entries. Nodes lie at the end of the
 * arena and grow downwards, close together.
 *
 * A leaf has keys; an inner node has for each child the first key the child had when it was made. That of its first child counts as lower than
 * every key. A node is never freed, and a leaf's first key is never removed: so no leaf is empty, and none begins behind what the node above says.
 * A place (leaf and index) is right as long as its key entry is found there, which is how iterators live through writes.
 *
 * A full node splits in halves; or, when half of its keys at least came in order at its end and so does the new one, that one begins a node of
 * its own: keys that come in order fill nodes. Between two splits of a node lie HALF new keys, but for the one that may follow a node
 * of its own at once. That bounds what nodes take ({@link treeBytesMax}).
 */
import { COLUMN_FAMILIES, type ColumnFamily } from '../../kv-engine.ts';
import { HEAD_WORDS, HEADER_WORDS, headerOf, keyEndOf, VALUE_LENGTH } from './memtable-entries.ts';

/**
 * A node of a memtable's trees, and what is done within one. What a search costs is misses of the processor's cache, and a node is laid out to
 * cause few: it says what all its keys begin with and has the next four bytes of each beside one another, so that a search reads keys
 * only where those are equal, which is at the key it looks for.
 *
 * In 32-bit words, at the end of the arena:
 *   +-------+------+----------+--------+-----+-----------------+--------+---------------+---------------+----------------------+
 *   | count | next | previous | common | run | common bytes,   | newest | four bytes of | key entry     | child                |
 *   |       |      |          | length |     | big-endian x 10 | (leaf) | each key x 64 | of each x 64  | of each x 64 (inner) |
 *   +-------+------+----------+--------+-----+-----------------+--------+---------------+---------------+----------------------+
 * Keys are in order. `run`: so many of the last keys came at the end one after the other. `newest`: no version in the leaf is newer, counted from the
 * memtable's first. The four bytes are big-endian, zeros behind a short key, and
 * with the sign turned, so that they compare as signed numbers; the places behind the last key have {@link NOTHING}, so that a search
 * begins without knowing the count.
 */

/** Half as many: a level more. Twice as many: twice the words to move for a key, and no level less. */
const WIDTH = 64;
const HALF = WIDTH / 2;
const COUNT = 0;
const NEXT = 1;
const PREVIOUS = 2;
const COMMON = 3;
const RUN = 4;
const COMMON_WORDS = 5;
/** Bytes kept of what keys have in common; longer stems cost a look at a key. A record's key of a TiDB table shares 19 to 27 with its neighbour. */
const COMMON_BYTES_MAX = 40;
const NEWEST_HERE = 15;
/** Stands for all that is later, too. */
export const AGE_MAX = 0x7fff_ffff;
const PREFIXES = 16;
const ENTRIES = PREFIXES + WIDTH;
const CHILDREN = ENTRIES + WIDTH;
const LEAF_WORDS = ENTRIES + WIDTH;
const INNER_WORDS = CHILDREN + WIDTH;
/** Of the processor's cache. */
const LINE_WORDS = 16;
const SIGN = 0x8000_0000 | 0;
const NOTHING = 0x7fff_ffff;

/** A line of the processor's cache. */
const ALIGNMENT_WORDS = 16;
/** Of 16 keys each: more than an arena of 2 GiB can hold. */
const LEVELS_MAX = 8;

/** Words of a family's head. */
const ROOT = 0;
const LEVELS = 1;
const FIRST_LEAF = 2;

/** Room for the trees of a memtable of no keys. */
export const EMPTY_TREES_BYTES = (COLUMN_FAMILIES.length * LEAF_WORDS + ALIGNMENT_WORDS) * 4;
/** A leaf for 16 keys, an inner node for 16 nodes below it and for the first 65 keys. */
const TREE_BYTES_A_KEY = Math.ceil((LEAF_WORDS * 4) / 16 + (INNER_WORDS * 4) / 50);

/** What the nodes of so many keys take at most, beyond {@link EMPTY_TREES_BYTES}. */
export function treeBytesMax(keys: number): number {
  return keys * TREE_BYTES_A_KEY;
}

const NO_KEY = new Uint8Array(0);

// HOT
export class MemtableTree {
  readonly bytes: Uint8Array;
  readonly words: Int32Array;
  readonly view: DataView;
  /** The key of the search in big-endian words, zeros behind it. */
  readonly #key = new Int32Array(COMMON_BYTES_MAX / 4 + 2);
  /** Nobody wants it, but the compiler must not find that out. */
  fetched = 0;
  /** Of the version that is being written, counted from the memtable's first. */
  age = 0;
  /** Where the last {@link locate} ended: the place of the key, or where it belongs. */
  leaf = 0;
  index = 0;
  /** By level, where it went down; leaves are level 0. */
  readonly #path = new Int32Array(LEVELS_MAX);
  readonly #slots = new Int32Array(LEVELS_MAX);
  /** By family, the leaf whose end took the last new key that came to an end: keys in order go beside it without a way down. */
  readonly #fingers = new Int32Array(COLUMN_FAMILIES.length);
  /** The place was found from there, so {@link #path} does not lead to it. */
  #byFinger = false;
  /** Nodes a family and level. */
  readonly #nodes = new Int32Array(COLUMN_FAMILIES.length * LEVELS_MAX);
  /** The lowest node. */
  #lowest: number;

  constructor(bytes: Uint8Array, words: Int32Array, view: DataView) {
    this.bytes = bytes;
    this.words = words;
    this.view = view;
    this.#lowest = this.words.length - (this.words.length % ALIGNMENT_WORDS);
  }

  /** What the nodes take. */
  get treeBytes(): number {
    return (this.words.length - this.#lowest) * 4;
  }

  /** Finds the key `key[start, end)`; says whether it is there. */
  locate(cf: ColumnFamily, key: Uint8Array, start: number, end: number): boolean {
    const root = this.words[cf * HEAD_WORDS + ROOT] as number;
    this.index = 0;
    this.leaf = root;
    if (root === 0) return false;
    this.#setKey(key, start, end);
    return this.#descend(cf, root, key, start, end);
  }

  /** {@link locate} for a write, with a view of `key`: a new key that comes in order is found beside the one before it. */
  locateToWrite(cf: ColumnFamily, key: Uint8Array, view: DataView, start: number, end: number): boolean {
    const leaf = this.#fingers[cf] as number;
    if (leaf === 0) return this.locate(cf, key, start, end);
    this.#setKeyToWrite(key, view, start, end);
    const count = this.words[leaf + COUNT] as number;
    if (!this.#isJustAfter(leaf, count, key, start, end)) {
      return this.#descend(cf, this.words[cf * HEAD_WORDS + ROOT] as number, key, start, end);
    }
    this.leaf = leaf;
    this.index = count;
    this.#byFinger = true;
    return false;
  }

  /** From the root to the place of the key of `#setKey`. */
  #descend(cf: ColumnFamily, root: number, key: Uint8Array, start: number, end: number): boolean {
    const { words } = this;
    let node = root;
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

  /** Finds the key of a key entry again. */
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

  /** Puts a key entry where {@link locateToWrite} has just missed its key. */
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
    // A split needs the way to the leaf.
    if (count === WIDTH && this.#byFinger) this.locateEntry(cf, entry);
    const { leaf, index } = this;
    this.#insert(cf, 0, leaf, index, entry, 0);
    if (index === count) this.#fingers[cf] = count < WIDTH ? leaf : (words[leaf + NEXT] as number);
  }

  /** What nodes take at most that `keys` more need, when there are `present`. */
  growthBytesMax(present: number, keys: number): number {
    let levels = 0;
    for (let cf = 0; cf < COLUMN_FAMILIES.length; cf++) {
      levels = Math.max(levels, this.words[cf * HEAD_WORDS + LEVELS] as number);
    }
    // Few keys split few nodes, each with all above it; many cannot split more than they fill.
    const few = keys * (LEAF_WORDS + (levels + 1) * INNER_WORDS) * 4;
    return Math.min(few, EMPTY_TREES_BYTES + treeBytesMax(present + keys) - this.treeBytes);
  }

  /**
   * Which entries stand for the family's keys in an estimate: those of the highest level with at least `wanted`, each for so many keys.
   * Calls back for those in the range, when there are many only for every so manieth.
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

  #entriesOf(cf: ColumnFamily, level: number, keys: number): number {
    return level === 0 ? keys : (this.#nodes[cf * LEVELS_MAX + level - 1] as number);
  }

  /** The node of a level where a key belongs; its place there is in `#slots`. */
  #nodeAt(cf: ColumnFamily, level: number, key: Uint8Array): number {
    this.locate(cf, key, 0, key.length);
    if (level > 0) return this.#path[level] as number;
    this.#slots[0] = this.index;
    return this.leaf;
  }

  /** Puts an entry at `at` of a node of `level`, with its child in an inner one; splits the node when it is full. */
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

  /** Makes a node that split off known to the level above. */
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

  /** The key entry at a place, 0 when there is none. */
  entryAt(node: number, index: number): number {
    const { words } = this;
    return index < (words[node + COUNT] as number) ? (words[node + ENTRIES + index] as number) : 0;
  }

  /** 0 behind the last. */
  nextNode(node: number): number {
    return this.words[node + NEXT] as number;
  }

  /**
   * Brings the entries of a leaf that a walk enters into the processor's cache. They lie anywhere in the arena: one after the other each would wait for
   * memory, and loads that do not depend on one another wait together.
   */
  fetch(leaf: number): void {
    const { words } = this;
    const entries = leaf + ENTRIES;
    const first = headerOf(words[entries] as number);
    const bytes = ((words[first] as number) >>> 4) + (words[first + VALUE_LENGTH] as number);
    // The others are about as long. Behind the third line the processor sees by itself where this goes.
    const third = Math.min(HEADER_WORDS + (bytes >>> 2), 2 * LINE_WORDS);
    let sum = 0;
    for (let i = entries + (words[leaf + COUNT] as number) - 1; i >= entries; i--) {
      const header = headerOf(words[i] as number);
      sum += (words[header] as number) + (words[header + LINE_WORDS] as number) + (words[header + third] as number);
    }
    this.fetched = sum | 0;
  }

  /** 0 before the first. */
  previousNode(node: number): number {
    return this.words[node + PREVIOUS] as number;
  }

  count(node: number): number {
    return this.words[node + COUNT] as number;
  }

  /** No version in the leaf is newer, counted from the memtable's first one, but for {@link AGE_MAX}. */
  newestAge(leaf: number): number {
    return this.words[leaf + NEWEST_HERE] as number;
  }

  /** A key of the leaf got a version. */
  noteAge(leaf: number): void {
    this.words[leaf + NEWEST_HERE] = this.age;
  }

  /** Begins searches for `key[start, end)`. */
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

  /** The same for a writer, who has a `view` of the bytes of all its keys: a word at a time. */
  #setKeyToWrite(key: Uint8Array, view: DataView, start: number, end: number): void {
    const into = this.#key;
    let at = start;
    let i = 0;
    for (; i < into.length && at + 4 <= end; i++, at += 4) into[i] = view.getInt32(at);
    this.#endKey(i, key, at, end);
  }

  /** The last bytes, fewer than a word, and zeros behind them. */
  #endKey(from: number, key: Uint8Array, at: number, end: number): void {
    const into = this.#key;
    let i = from;
    if (i < into.length) into[i++] = wordAt(key, at, end);
    while (i < into.length) into[i++] = 0;
  }

  /** Place of the first key at or after the one of `#setKey`; its complement when that is another key. */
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
    // Keys with the same four bytes are mostly versions of one, and it is the newest that is wanted: so the first of them is looked at first.
    for (let high = words[node + COUNT] as number, middle = low; low < high; middle = (low + high) >>> 1) {
      const isSame = words[prefixes + middle] === prefix;
      const order = isSame ? this.#compareFrom(words[node + ENTRIES + middle] as number, key, start, end, common) : 1;
      if (order === 0) return middle;
      if (order < 0) low = middle + 1;
      else high = middle;
    }
    return ~low;
  }

  /** `#compare` with the key of `#setKey`, by words as far as they are kept. */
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

  /** Brings a leaf into the processor's cache: a search would wait for its lines one after the other. */
  #fetchLeaf(leaf: number): void {
    const { words } = this;
    let sum = 0;
    for (let at = leaf; at < leaf + LEAF_WORDS; at += LINE_WORDS) sum |= words[at] as number;
    this.fetched = sum & 1;
  }

  /** Whether the key of `#setKey` belongs behind the last of this leaf's keys. Says no where a look at it does not suffice. */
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

  /** The four bytes that a node keeps of a key, of the key of `#setKey`. */
  #prefix(common: number, key: Uint8Array, start: number, end: number): number {
    if (common > COMMON_BYTES_MAX) return wordAt(key, start + common, end) ^ SIGN;
    const i = common >>> 2;
    const shift = (common & 3) * 8;
    return (((this.#key[i] as number) << shift) | (((this.#key[i + 1] as number) >>> 1) >>> (31 - shift))) ^ SIGN;
  }

  /** Whether the key begins with what the node's keys have in common. */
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

  /** A key that does not begin as the node's keys is before or behind all of them. */
  #searchOutside(node: number, key: Uint8Array, start: number, end: number): number {
    const order = this.#compare(this.words[node + ENTRIES] as number, key, start, end, 0);
    return ~(order > 0 ? 0 : (this.words[node + COUNT] as number));
  }

  /** Moves the keys from `keep` on into the new node `right`, which goes behind this one. */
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

  /** Makes whatever lies there a node without keys. */
  #clear(node: number): void {
    const { words } = this;
    for (let i = 0; i < PREFIXES; i++) words[node + i] = 0;
    for (let i = 0; i < WIDTH; i++) words[node + PREFIXES + i] = NOTHING;
  }

  /** Into a node with room. */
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
    // Where the four bytes are the same in all of them they tell nothing.
    if ((count & 3) === 3 && words[node + PREFIXES] === words[node + PREFIXES + count]) this.#narrow(node);
  }

  /** Takes a key out of a leaf. */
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

  /** The first child of an inner node may have lower keys by now than when it was made: keys stay in order. */
  #replaceFirst(node: number, entry: number): void {
    const { words } = this;
    words[node + ENTRIES] = entry;
    const last = words[node + ENTRIES + (words[node + COUNT] as number) - 1] as number;
    this.#setCommon(node, Math.min(words[node + COMMON] as number, this.commonBytes(entry, last)));
  }

  /** Keys have less in common when the new one, at `at`, begins otherwise. */
  #widen(node: number, count: number, at: number): void {
    const { words } = this;
    const common = words[node + COMMON] as number;
    // At the ends only: between two keys every key begins as both.
    if (common === 0 || (at !== 0 && at !== count)) return;
    // The first of a node that goes on behind a full one, which it took its common bytes from.
    const of = count === 0 ? (words[node + PREVIOUS] as number) + WIDTH - 1 : at === 0 ? node + 1 : node;
    const shared = this.commonBytes(words[node + ENTRIES + at] as number, words[of + ENTRIES] as number);
    if (shared < common) this.#setCommon(node, shared);
  }

  /** Keys have more in common when they are fewer or closer: not worth reading them for a byte. */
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

  /** Order of a key entry's key and `key[start, end)`, which have the first `known` bytes in common. */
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

  /** How many bytes the keys of two key entries begin with in common. */
  commonBytes(a: number, b: number): number {
    const { words } = this;
    const length = Math.min(keyEndOf(this.words, a) - a, keyEndOf(this.words, b) - b);
    for (let i = 0; i < length; i += 4) {
      const difference = (words[(a + i) >>> 2] as number) ^ (words[(b + i) >>> 2] as number);
      // The first byte is the lowest.
      if (difference !== 0) return Math.min(length, i + ((31 - Math.clz32(difference & -difference)) >>> 3));
    }
    return length;
  }
}

/** Four bytes from `at` on, big-endian, zeros from `end` on. */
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
