import { expect } from 'chai';
import { sampleMonitor, sampleServer, sampleSnapshot } from '../../kit/monitor/sample-snapshot.js';
import { M, S } from '../../kit/worlds/lab.js';
import { ts } from './ts-bed.js';
import { useHttpBed } from '../ports/http/use-http-bed.js';

const NOT_JOINED = `10.0.0.10 has not joined the cluster; nothing was changed [E_UNKNOWN_SERVER]
Run ts invite on a member, and the command that it prints on 10.0.0.10. Then repeat your command.
If that host is configured already, or was a member before: ts add host 10.0.0.10`;

const REFUSED: readonly (readonly [what: string, list: string, text: string])[] = [
  ['a host that has not joined', '5 6 8 10', NOT_JOINED],
  ['a wrong port', '5 6 7:6380', 'is not a server of this group [E_UNKNOWN_SERVER]\nThe servers are 10.0.0.5, '],
  ['a host twice', '5 6 8 8', '10.0.0.8 is listed twice [E_DUPLICATE_SERVER]'],
  ['no master', '6 7 8', '[E_IS_MASTER]\nTo keep all servers: ts add server 10.0.0.6 10.0.0.7 10.0.0.8 10.0.0.5\n'],
  ['a minority of the voters', '5 8 9', 'would remove 10.0.0.6, 10.0.0.7, the majority of the voters'],
  ['two hosts', '6 5', 'To remove 10.0.0.7 nevertheless: ts remove host 10.0.0.7'],
];

describe('ts add server with other servers than the group has', () => {
  const bed = useHttpBed();

  beforeEach(() => {
    const { supervisor } = bed;
    const described = supervisor.cluster.describe();
    const hosts = [5, 6, 7, 8, 9].map(M);
    supervisor.cluster.describe = () => ({ ...described, configuration: { groups: [], hosts } });
    supervisor.answer = { isDone: false, code: 'E_MISSING_SERVER', text: 'a refusal' };
  });

  const run = (list: string, ...options: string[]) => {
    const addresses = list.split(' ').map((n) => `10.0.0.${n}`);
    return ts(['add', 'server', ...addresses, ...options, '--monitor', bed.address]);
  };
  const memberChanges = () => bed.supervisor.requests.filter(({ change }) => change.kind !== 'order');

  function grow(numbers: readonly number[], isLive: boolean): void {
    const before = sampleSnapshot();
    const replica = (n: number) => sampleServer({ server: S(n), role: 'replica', status: { kind: 'syncing' } });
    const servers = [...before.servers, ...numbers.map(replica)];
    const added = numbers.map((n) => sampleMonitor({ monitor: M(n), isLive }));
    const order = servers.map(({ server }) => server);
    bed.supervisor.snapshots = [{ ...before, servers, order, monitors: [...before.monitors, ...added] }];
  }

  for (const [what, list, text] of REFUSED) {
    it(`refuses a list with ${what}`, async () => {
      expect((await run(list)).stderr).to.include(text);
      expect(memberChanges()).to.deep.equal([]);
    });
  }

  it('refuses to remove the voters on which the quorum depends', async () => {
    grow([8, 9], false);
    expect((await run('5 8 9')).stderr).to.include('Or first start the monitors on 10.0.0.8, 10.0.0.9.');
    expect(memberChanges()).to.deep.equal([]);
  });

  it('keeps a healthy replica until its replacement has synced', async () => {
    grow([8], true);
    expect((await run('5 6 8', '--timeout', '0')).stderr).to.include('10.0.0.8 is not ready: syncing');
    expect(memberChanges()).to.deep.equal([]);
  });

  it('keeps a replica that is neither healthy nor down just as long', async () => {
    grow([8, 9], true);
    expect((await run('5 6 7 8', '--timeout', '0')).stderr).to.include('10.0.0.8 is not ready: syncing');
    expect(memberChanges()).to.deep.equal([]);
  });

  it('removes nothing if the first entry cannot become master', async () => {
    grow([8], true);
    bed.supervisor.preview = () => ({ kind: 'answered', outcome: { kind: 'serverSilent', server: S(6) } });
    expect((await run('6 5 7')).stderr).to.include('E_NOT_ELIGIBLE');
    expect(memberChanges()).to.deep.equal([]);
  });

  it('replaces one of two hosts', async () => {
    const { servers, order, monitors } = sampleSnapshot();
    bed.supervisor.snapshots = [
      sampleSnapshot({ servers: servers.slice(0, 2), order: order.slice(0, 2), monitors: monitors.slice(0, 2) }),
    ];
    expect((await run('5 8', '--dry-run')).stdout).to.include('remove 10.0.0.6');
  });

  it('sets the order if the members match the list by the time that it looks', async () => {
    await run('6 5 7');
    expect(bed.supervisor.requests.map(({ change }) => change.kind)).to.deep.equal(['order', 'order']);
  });

  it('lists its steps in a dry run', async () => {
    expect((await run('6 5 8', '--dry-run')).stdout).to.include(
      'add 10.0.0.8, whose data is replaced; remove 10.0.0.7; set the order 10.0.0.6, 10.0.0.5, 10.0.0.8.',
    );
    expect(bed.supervisor.requests).to.deep.equal([]);
  });

  it('asks a member when it runs on a host that has only its own configuration', async () => {
    const newcomer = await bed.startOther({ host: '127.0.0.2' });
    const order = [5, 6, 10].map(S);
    newcomer.supervisor.snapshots = [sampleSnapshot({ order, master: null, sinceUnixMs: null, hasQuorum: false })];
    newcomer.supervisor.answer = { isDone: false, code: 'E_NO_QUORUM', text: '0 of 4 monitors are reachable' };
    const outside = ['--monitor', newcomer.address];
    const { stderr } = await run('5 6 10', ...outside);
    const alone = await ts(['add', 'server', ...order, ...outside]);
    expect(stderr).to.equal(`ts: ${NOT_JOINED}\n`);
    expect(alone.stderr).to.equal('ts: 0 of 4 monitors are reachable [E_NO_QUORUM]\n');
  });
});
