/**
 * Remembers that a later generation of PD has replaced this member's, in the file `superseded` of the data directory. The
 * member then never starts again, also when nothing that knows of the later generation is reachable.
 */
import { describeError, fromUtf8, type Logger, TesseraError, utf8 } from '@tessera/base';
import { type Disk, replaceFile, salvageFile } from '@tessera/env';

const FILE = 'superseded';

export interface SupersededOptions {
  readonly disk: Disk;
  readonly log: Logger;
  readonly name: string;
  readonly directory: string;
}

function supersededError({ name, directory }: SupersededOptions, evidence: string): TesseraError {
  return new TesseraError(
    'PD:member:ErrSuperseded',
    `PD member ${name} was superseded by a recovery of PD, and must not serve again: ${evidence}. Keep the recovered ` +
      `PD running. To add this machine to it, delete ${directory} and start the member with --join <client URL of the ` +
      `recovered PD> and without --initial-cluster. If the recovered PD is lost too, use --rebuild-from, or delete ` +
      `${directory}/${FILE} and start this member once with --force-new-cluster.`,
  );
}

export async function rejectIfSuperseded(options: SupersededOptions): Promise<void> {
  const path = `${options.directory}/${FILE}`;
  if ((await options.disk.stat(path)) === undefined) return;
  throw supersededError(options, fromUtf8((await salvageFile(options.disk, path)).bytes).trim());
}

/** Returns the error with which the member must exit. Never rejects. */
export async function recordSuperseded(
  options: SupersededOptions,
  witness: string,
  generation: number,
): Promise<Error> {
  const { disk, directory, log } = options;
  const evidence = `${witness} knows of the later generation ${generation}`;
  await replaceFile(disk, `${directory}/${FILE}`, utf8(`${evidence}\n`)).catch((error: unknown) => {
    log.warn?.('failed to record that this member was superseded', { error: describeError(error) });
  });
  return supersededError(options, evidence);
}
