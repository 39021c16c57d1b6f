/** The parts of the engine that only the simulator's mutants reach. */
export { LevelLock } from '../lsm/compaction/level-lock.ts';
export { SstIngestion } from '../lsm/ingest.ts';
