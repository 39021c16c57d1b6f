/** Deliberate bugs in the recovery from a damaged Raft log. See `mutants.ts`. */
import { Raft } from '@tessera/raft';
import { RaftLog } from '@tessera/raft-log';
import type { Mutant } from './mutant.ts';
import { onPeers, replace } from './mutant-tools.ts';

export const LOG_MUTANTS: readonly Mutant[] = [
  {
    name: 'amnesia-votes',
    what: 'a replica that has lost entries votes at once',
    scenario: 'log-damage',
    apply: () => replace(Raft.prototype, 'beginAmnesia', () => () => {}),
  },
  {
    name: 'amnesia-volatile',
    what: 'a restart forgets that a replica has lost entries',
    scenario: 'log-damage',
    apply: () =>
      replace(
        RaftLog,
        'open',
        (open) => (env, options) =>
          open.call(RaftLog, env, options).then((log) => {
            for (const id of [...log.regions()]) if (id >= 2 ** 50) log.remove(id);
            return log;
          }),
      ),
  },
  {
    name: 'fragments-dropped',
    what: 'the readable entries after a corrupt batch are discarded',
    scenario: 'logs-damage',
    apply: () =>
      replace(
        Raft.prototype,
        'beginAmnesia',
        (begin) =>
          function (this: Raft) {
            begin.call(this, { committed: 0, fragments: [] });
          },
      ),
  },
  {
    name: 'rollback-unnoticed',
    what: 'a store ignores the evidence that its directory is an older copy',
    scenario: 'rollbacks',
    apply: () => onPeers((_, { amnesia }) => void (amnesia.checkPosition = () => {})),
  },
];
