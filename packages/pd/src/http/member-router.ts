/** The HTTP routes that a follower serves itself. All other requests are forwarded to the leader. */
import { certificateMetrics } from '@tessera/access/notices';
import type { MemberContext } from '../context.ts';
import { Router, rawResponse } from '../port/router.ts';
import { registerMemberApi } from './member-api.ts';
import { registerProfileApi } from './profile-api.ts';
import { registerReadyApi } from './ready-api.ts';

export function createMemberApi(member: MemberContext): Router {
  const router = new Router(member.gate, undefined, member.metrics);
  registerMetrics(router, () => member.metrics.render(member), member);
  registerMemberApi(router, member);
  registerReadyApi(router, member);
  registerProfileApi(router, member);
  return router;
}

export function registerMetrics(router: Router, render: () => Promise<string>, member: MemberContext): void {
  router.on('GET', '/metrics', async () => {
    const body = (await render()) + certificateMetrics(member.notices.own.expiries) + member.notices.stalls.metrics();
    return rawResponse({ status: 200, headers: { 'content-type': member.metrics.contentType }, body });
  });
}
