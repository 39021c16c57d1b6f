/**
 * The connections of other processes to an owner, which must not keep the owner's process alive.
 *
 * Unreferenced sockets are not enough: each request starts a file write or an immediate, so under continuous load the
 * event loop is never empty. While nothing else evidently holds the process, the sockets are therefore paused now and
 * then until that work has drained. A script that has finished exits at this point.
 */
import type { Socket as NetSocket } from 'node:net';
import type { Socket, SocketEvents } from '../network.ts';
import { realTimers } from './real-timers.ts';
import { NodeSocket } from './socket.ts';

const INTERVAL_MS = 500;
const POLL_MS = 4;
/** Limits the pause for an application that is itself busy with files. */
const POLLS_MAX = 25;
/** Resources that only the application, or a call that it awaits, keeps referenced. */
const HOLDING = /^(Timeout|TCPServerWrap|TCPSocketWrap|ProcessWrap)$/;
const DRAINING = /^(Immediate|FSReq)/;

/** The sockets of all directories, because the process can exit only if all are paused at once. */
const sockets = new Set<GuestSocket>();
let isScheduled = false;

class GuestSocket extends NodeSocket {
  #isPaused = false;
  #isSuspended = false;

  override attach(events: SocketEvents): void {
    sockets.add(this);
    super.attach({
      data: (chunk) => {
        if (!isScheduled) schedule();
        events.data(chunk);
      },
      drained: () => events.drained?.(),
      ended: () => (events.ended === undefined ? this.end() : events.ended()),
      closed: (error) => {
        sockets.delete(this);
        events.closed(error);
      },
    });
  }

  override pause(): void {
    this.#isPaused = true;
    super.pause();
  }

  override resume(): void {
    this.#isPaused = false;
    if (!this.#isSuspended) super.resume();
  }

  setSuspended(isSuspended: boolean): void {
    this.#isSuspended = isSuspended;
    if (isSuspended) super.pause();
    else if (!this.#isPaused) super.resume();
  }
}

export function guestSocket(accepted: NetSocket): Socket {
  return new GuestSocket(accepted.unref());
}

function isActive(kinds: RegExp): boolean {
  return process.getActiveResourcesInfo?.().some((kind) => kinds.test(kind)) === true;
}

function schedule(): void {
  isScheduled = true;
  realTimers.setTimeout(() => poll(0, 0), INTERVAL_MS).unref();
}

/** If the process survives two polls without draining work, something else holds it. */
function poll(polls: number, idlePolls: number): void {
  isScheduled = polls < POLLS_MAX && idlePolls < 2 && !isActive(HOLDING);
  for (const socket of sockets) socket.setSuspended(isScheduled);
  if (!isScheduled) return;
  realTimers.setTimeout(() => poll(polls + 1, isActive(DRAINING) ? 0 : idlePolls + 1), POLL_MS).unref();
}
