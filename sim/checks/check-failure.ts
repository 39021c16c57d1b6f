/** A violated guarantee of the system under test. */
export class CheckFailure extends Error {
  override name = 'CheckFailure';
  /**
   * Identifies the guarantee. While a plan is being shrunk, two failures of the same kind count as the same failure.
   */
  readonly kind: string;

  constructor(kind: string, message: string) {
    super(`${kind}: ${message}`);
    this.kind = kind;
  }
}
