/** The results of the checks that precede a switchover of the stores or of PD. */

export interface PreflightFinding<Check extends string = string> {
  readonly check: Check;
  /** An error prevents the switchover. */
  readonly severity: 'error' | 'warning';
  readonly message: string;
}

export function error<Check extends string>(check: Check, message: string): PreflightFinding<Check> {
  return { check, severity: 'error', message };
}

export function warning<Check extends string>(check: Check, message: string): PreflightFinding<Check> {
  return { check, severity: 'warning', message };
}

/** Passes each warning to `warn`. If there are errors, throws what `refuse` makes of their list, which has a line for each. */
export function requireNoErrors(
  findings: Iterable<PreflightFinding>,
  warn: (finding: PreflightFinding) => void,
  refuse: (list: string) => Error,
): void {
  const errors: string[] = [];
  for (const finding of findings) {
    if (finding.severity === 'error') errors.push(`  [${finding.check}] ${finding.message}`);
    else warn(finding);
  }
  if (errors.length > 0) throw refuse(errors.join('\n'));
}
