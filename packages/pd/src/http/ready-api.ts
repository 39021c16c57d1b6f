/**
 * HTTP liveness and readiness probes, for Kubernetes and similar systems. Names and responses follow TiKV PD
 * (`server/apiv2/handlers/ready.go`). Some checks always pass, because a member that cannot read its own state does not
 * start.
 */
import type { MemberContext } from '../context.ts';
import { type Router, rawResponse } from '../port/router.ts';
import { V2 } from './member-api.ts';

/** Returns the reason for a failure, or undefined if the check passes. */
type Check = () => string | undefined;

export function registerReadyApi(router: Router, { group, memberId, regions }: MemberContext): void {
  const fine: Check = () => undefined;
  const alive: Readonly<Record<string, Check>> = { 'etcd-serializable-read': fine };
  const ready: Readonly<Record<string, Check>> = {
    'etcd-data-corruption': fine,
    'etcd-linearizable-read': () => {
      const { isStalled, problem } = group.log.disks.own;
      if (isStalled) return problem;
      return group.leader === undefined ? 'etcd linearizable read failed: no leader' : undefined;
    },
    'etcd-non-learner': () => (group.isLearner(memberId) ? 'member is a learner' : undefined),
    'etcd-serializable-read': fine,
    'leader-promotion': fine,
  };
  serve(router, `${V2}/livez`, alive);
  serve(router, `${V2}/readyz`, ready);
  router.on('GET', `${V2}/ready`, ({ query }) => {
    if (!query.has('verbose')) return rawResponse({ status: 200, body: '' });
    // A member loads its regions before it serves any request.
    const isBootstrapped = regions.tree.size > 0;
    return { region_loaded: isBootstrapped, is_bootstrapped: isBootstrapped };
  });
}

function serve(router: Router, path: string, checks: Readonly<Record<string, Check>>): void {
  const answer = (names: readonly string[], isVerbose: boolean): unknown => {
    const lines = names.map((name) => {
      const problem = checks[name]?.();
      return problem === undefined ? `[+]${name} ok\n` : `[-]${name} failed: ${problem}\n`;
    });
    const isFine = lines.every((line) => line.startsWith('[+]'));
    const body = `${isVerbose || !isFine ? lines.join('') : ''}${isFine ? 'ok\n' : ''}`;
    return rawResponse({ status: isFine ? 200 : 503, headers: { 'content-type': 'text/plain; charset=utf-8' }, body });
  };
  const names = Object.keys(checks);
  router.on('GET', path, ({ query }) => {
    const excluded = query.getAll('exclude');
    return answer(
      names.filter((name) => !excluded.includes(name)),
      query.has('verbose'),
    );
  });
  for (const name of names) router.on('GET', `${path}/${name}`, ({ query }) => answer([name], query.has('verbose')));
}
