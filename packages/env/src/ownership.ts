/** The port through which the processes of one machine agree on the owner of a directory, and connect to it. */
import type { Socket } from './network.ts';
import type { Disk } from './ports.ts';

export interface Ownership {
  /** Makes the caller the owner of an existing directory. Resolves with undefined if it has another owner. */
  claim(directory: string, events: ClaimEvents): Promise<Claim | undefined>;
  /** Returns the owner of the directory, or undefined if no owner accepts connections. */
  find(directory: string): Promise<Owner | undefined>;
}

export interface ClaimEvents {
  /** Receives each connection to the owner. Connections do not keep the process alive. */
  onSocket(socket: Socket): void;
  /** Called once if the directory was removed, or was taken by a process that does not follow this protocol. */
  onLost(error: Error): void;
}

export interface Claim {
  /** The disk that the owner must use. It rejects all changes once the directory is lost. */
  readonly disk: Disk;
  /** Returns the error of `onLost` if the directory has been lost, even if that event has not been delivered yet. */
  findLoss(): Error | undefined;
  release(): Promise<void>;
}

export interface Owner {
  /** Identifies the owner in messages, as in "process 4711". */
  readonly name: string;
  /** Resolves with undefined if this owner is gone. It never connects to a successor. */
  connect(): Promise<Socket | undefined>;
}
