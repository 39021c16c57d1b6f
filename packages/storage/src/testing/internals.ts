/** The parts of the storage layer that only the simulator's mutants reach. */

export { FenceGuard } from '../fence/fence-guard.ts';
export { MvccReader } from '../mvcc/mvcc-reader.ts';
export { kvPrewrite } from '../scheduler/write-commands.ts';
export { KeySteps } from '../txn/key-steps.ts';
