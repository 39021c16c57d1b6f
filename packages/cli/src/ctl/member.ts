/** `ctl member`: manages PD membership and leadership. The command names match those of `pd-ctl`. */
import { Command, InvalidArgumentError } from 'commander';
import { json, print } from '../common/terminal.ts';
import { table } from './listing.ts';
import { ApiCommand, type PdApi, segment } from './pd-api.ts';
import { isJson } from './session.ts';

interface MemberJson {
  readonly name?: string;
  readonly client_urls?: readonly string[];
  readonly peer_urls?: readonly string[];
  readonly leader_priority?: number;
  readonly binary_version?: string;
}

export function memberCommand(): Command {
  return new Command('member')
    .description('manage the members and the leader of the placement driver (PD)')
    .addCommand(showCommand(), { isDefault: true })
    .addCommand(leaderCommand())
    .addCommand(deleteCommand())
    .addCommand(priorityCommand());
}

function showCommand(): Command {
  return new ApiCommand('show')
    .description('list all PD members with their role and health (default subcommand)')
    .apiAction(show);
}

async function show(api: PdApi): Promise<void> {
  const { members, leader } = await api.get<{ members: MemberJson[]; leader: MemberJson | null }>('/members');
  const health = await api.get<{ name: string; health: boolean; disk?: string }[]>('/health');
  const shown = members.map((member) => ({
    name: member.name ?? '',
    clientUrls: member.client_urls ?? [],
    peerUrls: member.peer_urls ?? [],
    leader: leader !== null && member.name === leader.name,
    healthy: health.some(({ name, health: healthy }) => name === member.name && healthy),
    disk: health.find(({ name }) => name === member.name)?.disk,
    priority: member.leader_priority ?? 0,
    version: member.binary_version ?? '',
  }));
  shown.sort((a, b) => (a.name < b.name ? -1 : 1));
  if (isJson(api.options)) return print(json(shown));
  const rows = shown.map((member) => [
    member.name,
    member.clientUrls.join(','),
    member.leader ? 'leader' : 'follower',
    member.disk ?? (member.healthy ? 'healthy' : 'not healthy'),
    member.version,
  ]);
  print(table(['NAME', 'CLIENT URLS', 'ROLE', 'HEALTH', 'VERSION'], rows));
}

function leaderCommand(): Command {
  const showLeader = new ApiCommand('show')
    .description('show the PD leader')
    .apiAction(async (api) => print(json(await api.get('/leader'))));
  const resign = new ApiCommand('resign')
    .description('make the PD leader step down so that another member takes over')
    .apiAction(async (api) => api.report(await api.post('/leader/resign')));
  const transfer = new ApiCommand('transfer')
    .description('transfer PD leadership to a member')
    .argument('<name>', 'member name')
    .apiAction(async (api, name: string) => api.report(await api.post(`/leader/transfer/${segment(name)}`)));
  return new Command('leader')
    .description('show or transfer PD leadership')
    .addCommand(showLeader)
    .addCommand(resign)
    .addCommand(transfer);
}

function deleteCommand(): Command {
  const by = (what: 'name' | 'id'): Command =>
    new ApiCommand(what)
      .description(`remove a PD member by ${what}`)
      .argument(`<${what}>`, `member ${what}`)
      .apiAction(async (api, value: string) => api.report(await api.delete(`/members/${what}/${segment(value)}`)));
  return new Command('delete')
    .description('permanently remove a PD member; its data directory cannot be used again')
    .addCommand(by('name'))
    .addCommand(by('id'));
}

function priorityCommand(): Command {
  return new ApiCommand('leader_priority')
    .description(
      'set the leader priority of a PD member; the available member with the highest priority becomes the leader',
    )
    .argument('<name>', 'member name')
    .argument('<priority>', 'leader priority, an integer; if all members have 0, none is preferred', (text) => {
      if (!/^-?\d{1,9}$/.test(text)) throw new InvalidArgumentError('Expected an integer.');
      return Number(text);
    })
    .apiAction(async (api, name: string, priority: number) =>
      api.report(await api.post(`/members/name/${segment(name)}`, { 'leader-priority': priority })),
    );
}
