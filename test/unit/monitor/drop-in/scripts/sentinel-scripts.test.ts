import { expect } from 'chai';
import { epoch, monitorId, serverId } from '../../../../../sentinel/index.js';
import { callScripts } from '../../../../../src/monitor/drop-in/scripts/sentinel-scripts.js';
import { eventsOfTwoFailovers } from '../../../../kit/worlds/two-failovers.js';
import { createFakeSupervisor } from '../../../../kit/monitor/fake-supervisor.js';

const OTHER = monitorId('10.0.0.6:26379');
const [OLD, NEW] = [serverId('10.0.0.5:6379'), serverId('10.0.0.6:6379')];

describe('the scripts of a group', () => {
  const begin = () => {
    const supervisor = createFakeSupervisor();
    const commands: (readonly string[])[] = [];
    const scripts = {
      directory: '/',
      groups: new Map([['telemetry', { notification: '/notify', reconfiguration: '/reconfigure' }]]),
    };
    const groups = [{ name: 'telemetry', servers: [OLD, NEW], quorum: 2 }];
    const stop = callScripts({ scripts, groups, supervisor }, (command) => void commands.push(command));
    return { supervisor, commands, stop };
  };

  it('get what Redis Sentinel tells an administrator', () => {
    const { supervisor, commands, stop } = begin();
    supervisor.emitEvent('telemetry', { kind: 'serverDown', server: NEW, evidence: 'silent', master: OLD });
    supervisor.emitEvent('telemetry', { kind: 'replicaFound', server: NEW, master: OLD });
    supervisor.emitEvent('another', { kind: 'serverUp', server: NEW, master: OLD });
    stop();
    supervisor.emitEvent('telemetry', { kind: 'serverUp', server: NEW, master: OLD });
    expect(commands).to.deep.equal([
      ['/notify', '+monitor', 'master telemetry 10.0.0.5 6379 quorum 2'],
      ['/notify', '+sdown', 'slave 10.0.0.6:6379 10.0.0.6 6379 @ telemetry 10.0.0.5 6379'],
    ]);
  });

  it('get a new master, from the leader and from the others', () => {
    const { supervisor, commands } = begin();
    const change = { kind: 'masterChanged', former: OLD, master: NEW } as const;
    supervisor.emitEvent('telemetry', { kind: 'groupStateReceived', monitor: OTHER });
    supervisor.emitEvent('telemetry', change);
    supervisor.emitEvent('telemetry', { kind: 'leaderElected', epoch: epoch(3) });
    supervisor.emitEvent('telemetry', change);
    const address = ['10.0.0.5', '6379', '10.0.0.6', '6379'];
    expect(commands.filter(([script]) => script === '/reconfigure')).to.deep.equal([
      ['/reconfigure', 'telemetry', 'observer', 'start', ...address],
      ['/reconfigure', 'telemetry', 'leader', 'start', ...address],
    ]);
    expect(commands).to.deep.include(['/notify', '+switch-master', `telemetry ${address.join(' ')}`]);
  });

  it('get each new master from exactly one leader', () => {
    const roles = [...eventsOfTwoFailovers()].map(([, events]) => {
      const { supervisor, commands } = begin();
      for (const event of events) for (const listener of supervisor.listeners) listener('telemetry', event);
      return commands.flatMap(([script, , role]) => (script === '/reconfigure' ? [role] : []));
    });
    for (const change of [0, 1]) {
      expect(roles.map((ofMonitor) => ofMonitor[change])).to.have.members(['leader', 'observer', 'observer']);
    }
  });
});
