/** The parts of the storage layer that only the simulator's mutants reach. */
export { RangeDeleter } from '../core/history/range-deleter.ts';
