/**
 * Delivers a region's applied entries to its listeners, such as change feeds and the log backup. A region without
 * listeners has no overhead. A listener that throws is detached and aborted, and the remaining listeners are
 * unaffected.
 */
import type { ChangeListener } from '../common/ports.ts';

interface Followed {
  readonly changes: ChangeListener | undefined;
  setChangeListener(listener: ChangeListener | undefined): void;
}

class Listeners implements ChangeListener {
  readonly all: readonly ChangeListener[];
  readonly #peer: Followed;

  constructor(peer: Followed, all: readonly ChangeListener[]) {
    this.#peer = peer;
    this.all = all;
  }

  applied(index: number, operations: Uint8Array): void {
    for (const listener of this.all) {
      try {
        listener.applied(index, operations);
      } catch (error) {
        if (listener.abort === undefined) throw error;
        stopListening(this.#peer, listener);
        listener.abort(error);
      }
    }
  }
}

function listenersOf({ changes }: Followed): readonly ChangeListener[] {
  if (changes === undefined) return [];
  return changes instanceof Listeners ? changes.all : [changes];
}

function setListeners(peer: Followed, all: readonly ChangeListener[]): void {
  peer.setChangeListener(all.length === 0 ? undefined : new Listeners(peer, all));
}

/** The listener receives every entry from the next one on, until `stopListening`. */
export function listenTo(peer: Followed, listener: ChangeListener): void {
  setListeners(peer, [...listenersOf(peer), listener]);
}

/** Does nothing if the listener is not attached. */
export function stopListening(peer: Followed | undefined, listener: ChangeListener): void {
  if (peer === undefined) return;
  const remaining = listenersOf(peer).filter((one) => one !== listener);
  setListeners(peer, remaining);
}
