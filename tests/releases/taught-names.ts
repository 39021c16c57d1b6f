/** Finds the names that an earlier manual teaches and that the current API lacks, by comparing two API reports. */

const DECLARATION = /^(?:export |abstract )*(?:class|interface|type|function|const) (\w+)(.*)/;
/** The report indents a member by four spaces and at most one tab, and the fields of its type by more tabs. */
const MEMBER = /^ {4}\t?(?:readonly |static |get |set )*(\w+)\??[:(<]/;

/** Returns the public members of each declaration, including inherited ones. */
function declarationsOf(report: string): Map<string, Set<string>> {
  const own = new Map<string, { members: string[]; bases: string[] }>();
  let members: string[] = [];
  let previous = '';
  for (const line of report.split('\n')) {
    const [, name, rest = ''] = DECLARATION.exec(line) ?? [];
    const member = MEMBER.exec(line)?.[1];
    if (name !== undefined) {
      members = [];
      const [, bases = ''] = /.* extends (?![^<]*>(?: =| \{))(.*)/.exec(rest) ?? [];
      own.set(name, { members, bases: bases.match(/\w+/g)?.filter((base) => base !== name) ?? [] });
    } else if (member !== undefined && member !== 'constructor' && !previous.includes('@internal'))
      members.push(member);
    previous = line;
  }
  const all = (name: string): string[] => [
    ...(own.get(name)?.members ?? []),
    ...(own.get(name)?.bases.flatMap(all) ?? []),
  ];
  return new Map(own.keys().map((name) => [name, new Set(all(name))]));
}

/** Returns each lost name as `Name` or `Name.member`. A name is taught if it appears in the manual's code. */
export function lostNames(manual: string, reportBefore: string, reportNow: string): string[] {
  const taught = new Set(manual.match(/```.*?```|`[^`]+`/gs)?.flatMap((code) => code.match(/\w+/g) ?? []));
  const now = declarationsOf(reportNow);
  return [...declarationsOf(reportBefore)].flatMap(([name, members]) => {
    const kept = now.get(name);
    if (kept === undefined) return taught.has(name) ? [name] : [];
    return [...members.difference(kept).intersection(taught)].map((member) => `${name}.${member}`);
  });
}
