/** Observes the actions of a PD leader, so that tests can check invariants across members. */
export interface PdObserver {
  /**
   * Called when this member becomes the leader. No other member may lead in this term or still lead in an earlier one.
   */
  leads(term: number): void;
  /** Called when the leader sends a scheduling command to a store. */
  ordered(term: number, storeId: number): void;
}
