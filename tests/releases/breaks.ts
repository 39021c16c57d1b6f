/** The intended breaks of programs that follow the previous release's manual. Empty the list after a release. */
interface Break {
  readonly change: string;
  /** What a user must do. CHANGELOG.md has the same step under "Upgrade notes". */
  readonly upgrade: string;
  /** The findings of `npm run suite -- previous` that the break causes, as it prints them. There may be none. */
  readonly findings: readonly string[];
}

export const BREAKS: readonly Break[] = [];
