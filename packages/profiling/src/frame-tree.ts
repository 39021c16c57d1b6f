/** The call tree behind a flame graph. Calls of the same function with the same stack are merged into one node. */

export interface FrameTree {
  readonly name: string;
  /** The number of samples or bytes, including those of the children. */
  value: number;
  readonly children: FrameTree[];
}

export class TreeBuilder {
  readonly root: FrameTree = { name: 'all', value: 0, children: [] };

  /** `stack` is ordered from the outermost call to the innermost. */
  add(stack: readonly string[], value: number): void {
    let at = this.root;
    at.value += value;
    for (const name of stack) {
      let child = at.children.find((one) => one.name === name);
      if (child === undefined) {
        child = { name, value: 0, children: [] };
        at.children.push(child);
      }
      child.value += value;
      at = child;
    }
  }
}
