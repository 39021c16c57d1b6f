/**
 * The unit in which stores and PD count load. *Work* is the CPU time in microseconds that an operation takes on a fast
 * core. Counting it needs no clock, and gives the same result on every machine and in the simulator. The weights are
 * rough, because they only divide a store's measured CPU time among its regions.
 */
export const WORK = {
  /** Receiving a request and responding to it. */
  request: 10,
  /** Looking up one key of a point read or a batch get. */
  lookup: 2,
  /** Opening the iterators of a scan. */
  seek: 20,
  /** Preparing the plan of a coprocessor request. */
  plan: 60,
  keyRead: 0.3,
  byteRead: 0.001,
  /** Checking and proposing a write on the leader. */
  proposal: 30,
  /** Appending, replicating and applying a raft entry. Every peer has this cost and the next two. */
  entry: 30,
  keyWritten: 2,
  byteWritten: 0.005,
} as const;
