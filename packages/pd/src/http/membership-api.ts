/** HTTP routes for removing members, setting leader priorities and transferring leadership. */
import type { PdContext } from '../context.ts';
import { HttpError, type RouteRequest, type Router } from '../port/router.ts';
import type { Refusal } from '../state/refusal.ts';
import { V1 } from './member-api.ts';

export function registerMembershipApi(router: Router, pd: PdContext): void {
  const { group, membership } = pd;
  const byName = ({ params }: RouteRequest): bigint => {
    const name = params['name'] ?? '';
    const [member, ...namesakes] = group.members.filter((one) => one.name === name);
    if (namesakes.length > 0) {
      throw new HttpError(400, `several members are named ${name}: remove the duplicate by its id first`);
    }
    if (member === undefined) throw new HttpError(404, `not found, pd: ${name}`);
    return member.memberId;
  };
  const orRefused = async (change: Promise<Refusal | undefined>, done: string): Promise<string> => {
    const refused = await change;
    if (refused !== undefined) throw new HttpError(500, refused.message);
    return done;
  };
  router.on('DELETE', `${V1}/members/name/{name}`, (request) =>
    orRefused(membership.remove(byName(request)), `removed, pd: ${request.params['name']}`),
  );
  router.on('DELETE', `${V1}/members/id/{id}`, ({ params }) => {
    const id = params['id'] ?? '';
    if (!/^\d{1,20}$/.test(id)) throw new HttpError(400, `id must be a whole number, got ${JSON.stringify(id)}`);
    if (!group.members.some(({ memberId }) => memberId === BigInt(id)))
      throw new HttpError(404, `not found, pd: ${id}`);
    return orRefused(membership.remove(BigInt(id)), `removed, pd: ${id}`);
  });
  router.on('POST', `${V1}/members/name/{name}`, (request) => {
    const priority = (request.json() as { 'leader-priority'?: unknown } | null)?.['leader-priority'];
    const isValid = typeof priority === 'number' && Number.isSafeInteger(priority) && Math.abs(priority) < 2 ** 31;
    if (!isValid) throw new HttpError(400, 'leader-priority must be a whole number');
    const change = membership.update(byName(request), { leaderPriority: priority });
    return orRefused(change, 'The leader priority is updated.');
  });
  router.on('POST', `${V1}/leader/resign`, () => orRefused(membership.handOver(), 'The resign command is submitted.'));
  router.on('POST', `${V1}/leader/transfer/{name}`, (request) =>
    orRefused(membership.handOver(byName(request)), 'The transfer command is submitted.'),
  );
}
