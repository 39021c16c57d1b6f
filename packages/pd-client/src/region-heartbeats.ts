/**
 * The stream on which a store reports its regions and PD pushes scheduling commands. PD's messages are not responses to
 * individual heartbeats.
 *
 * Nothing is queued: without a connection, `send` drops the heartbeat and returns false. `connected` notifies the store
 * that the leader may be new and needs a heartbeat for every region. PD's keep-alive messages (region ID 0) are
 * filtered out.
 */

import { backoffMs } from '@tessera/env';
import type { ClientReceiver, ClientStream } from '@tessera/grpc';
import { GrpcError, Status } from '@tessera/grpc';
import * as pdpb from '@tessera/proto/pdpb';
import { type Caller, RETRY, toPdError } from './caller.ts';
import type { Members } from './members.ts';
import type { PdEnv } from './options.ts';

export interface RegionHeartbeatEvents {
  /** Called when a stream to the leader opens. The store should send a heartbeat for every region that it leads. */
  connected(): void;
  /** Called with a scheduling command for one region. Byte fields are views into the receive buffer. */
  response(response: pdpb.RegionHeartbeatResponse): void;
}

export class RegionHeartbeats {
  readonly #env: PdEnv;
  readonly #members: Members;
  readonly #caller: Caller;
  readonly #events: RegionHeartbeatEvents;
  #stream: ClientStream<pdpb.RegionHeartbeatRequestInit> | undefined;
  /** The receiver of the current stream. Events from earlier streams are ignored. */
  #receiver: ClientReceiver<pdpb.RegionHeartbeatResponse> | undefined;
  #failures = 0;
  #closed = false;

  constructor(env: PdEnv, members: Members, caller: Caller, events: RegionHeartbeatEvents) {
    this.#env = env;
    this.#members = members;
    this.#caller = caller;
    this.#events = events;
    // Deferred, because the owner has no reference to this object yet.
    env.tasks.defer(() => {
      void this.#connect();
    });
  }

  get connected(): boolean {
    return this.#stream !== undefined;
  }

  /** Returns false if the heartbeat was dropped because the stream is closed or backed up. */
  send(request: pdpb.RegionHeartbeatRequestInit): boolean {
    const stream = this.#stream;
    if (stream === undefined || !stream.writable) return false;
    stream.send({ ...request, header: this.#caller.header() });
    return true;
  }

  close(): void {
    this.#closed = true;
    const stream = this.#stream;
    this.#stream = undefined;
    this.#receiver = undefined;
    stream?.cancel();
  }

  /** Retries until a stream is open. Never rejects. */
  async #connect(): Promise<void> {
    while (this.#stream === undefined && !this.#closed && !this.#caller.closed) {
      try {
        if (this.#members.leaderAddress === undefined) await this.#members.refresh();
        if (!this.#closed && !this.#caller.closed) this.#open();
        return;
      } catch (error) {
        this.#env.log.warn?.('failed to open the region heartbeat stream to PD', {
          error: toPdError(error, 'RegionHeartbeat').message,
        });
        await this.#caller.pause(backoffMs(RETRY, this.#failures++, this.#env.random));
      }
    }
  }

  #open(): void {
    const { endpoint, channel } = this.#members.requireLeader();
    const receiver: ClientReceiver<pdpb.RegionHeartbeatResponse> = {
      message: (response) => {
        if (this.#receiver === receiver) this.#received(response);
      },
      end: (error) => {
        if (this.#receiver !== receiver) return;
        void this.#reconnect(endpoint.address, error ?? new GrpcError(Status.UNAVAILABLE, 'PD closed the stream'));
      },
    };
    this.#receiver = receiver;
    this.#stream = channel.stream(pdpb.PD.RegionHeartbeat, receiver);
    if (!this.#stream.closed) this.#events.connected();
  }

  #received(response: pdpb.RegionHeartbeatResponse): void {
    this.#failures = 0;
    const error = response.header?.error;
    if (error !== undefined && error.type !== pdpb.ErrorType.OK) {
      this.#env.log.warn?.('PD rejected a region heartbeat', { region: response.regionId, error: error.message });
    } else if (response.regionId !== 0) {
      this.#events.response(response);
    }
  }

  async #reconnect(leader: string, error: GrpcError): Promise<void> {
    this.#stream = undefined;
    this.#receiver = undefined;
    if (this.#closed || this.#caller.closed) return;
    this.#env.log.warn?.('the region heartbeat stream to PD failed; reconnecting', { error: error.message });
    this.#members.distrust(leader);
    await this.#caller.pause(backoffMs(RETRY, this.#failures++, this.#env.random));
    await this.#connect();
  }
}
