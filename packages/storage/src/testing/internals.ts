/** The parts of the storage layer that only the simulator's mutants reach. */

export { kvPrewrite } from '../scheduler/write-commands.ts';
export { KeySteps } from '../txn/key-steps.ts';
