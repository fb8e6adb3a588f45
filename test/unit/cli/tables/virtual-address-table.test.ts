import { expect } from 'chai';
import { monitorId } from '../../../../sentinel/index.js';
import { renderVirtualAddressTable, virtualAddressViews } from '../../../../src/cli/tables/virtual-address-table.js';
import type { VirtualAddressDocument, VirtualAddressesDocument } from '../../../../src/api/virtual-addresses.js';
import { sampleMonitor, sampleSnapshot } from '../../../kit/monitor/sample-snapshot.js';
import { useMonitor } from '../use-monitor.js';

const MAC = '02:00:00:00:00:05';

function answerOf(host: string, change: Partial<VirtualAddressDocument> = {}): VirtualAddressesDocument {
  const away = { is_assigned: false, held_seconds: null, lifetime_seconds: null, mac_address: MAC, problem: null };
  const addresses = [{ address: '10.0.0.100/32', interface: 'eth0', ...away, ...change }];
  return { group: 'telemetry', monitor: `${host}:26379`, local_monitor: '10.0.0.5:26379', addresses };
}

const SERVERS = ['10.0.0.5:6379', '10.0.0.6:6379', '10.0.0.7:6379'];
const viewsOf = (answers: readonly VirtualAddressesDocument[], silent: readonly string[] = []) =>
  virtualAddressViews({ answers, silent, servers: SERVERS });
const unaware = (host: string): VirtualAddressesDocument => ({ ...answerOf(host), addresses: [] });

const here = { is_assigned: true, held_seconds: 50, lifetime_seconds: 3 };
const HOLDER = answerOf('10.0.0.5', here);

describe('the virtual address table', () => {
  const { bed, run } = useMonitor();

  it('has one row per address, with every host that confirms it', () => {
    const views = viewsOf([HOLDER, answerOf('10.0.0.6'), answerOf('10.0.0.7')]);
    expect(views[0]).to.include({ is_ok: true });
    expect(`\n${renderVirtualAddressTable(views)}`).to.equal(`
Group      Address        Should Be At    Is At     Since    Kernel Lease    Confirmed By
---------  -------------  --------------  --------  -------  --------------  ------------------
telemetry  10.0.0.100/32  10.0.0.5        10.0.0.5  50s      3s              10.0.0.6, 10.0.0.7
`);
  });

  type Case = readonly [what: string, answers: readonly VirtualAddressesDocument[], text: string, silent?: string[]];
  const cases: readonly Case[] = [
    ['two hosts hold it', [HOLDER, answerOf('10.0.0.6', here)], '2 hosts hold it: 10.0.0.5 and 10.0.0.6'],
    [
      'three hosts hold it',
      [HOLDER, answerOf('10.0.0.6', here), answerOf('10.0.0.7', here)],
      '3 hosts hold it: 10.0.0.5, 10.0.0.6 and 10.0.0.7',
    ],
    [
      'a host with a server has a different configuration',
      [unaware('10.0.0.6'), HOLDER],
      '! 10.0.0.100/32: 10.0.0.6 is not configured for it: add the same virtual_addresses to its quorate.yaml',
    ],
    ['no host has it', [answerOf('10.0.0.5'), answerOf('10.0.0.6')], 'nowhere'],
    ['another host has it', [answerOf('10.0.0.5'), answerOf('10.0.0.6', here)], '10.0.0.6'],
    [
      'a host reports a problem',
      [answerOf('10.0.0.5', { ...here, problem: 'eth0 is down' })],
      '10.0.0.5: eth0 is down',
    ],
    ['a host did not respond', [HOLDER], '10.0.0.6:26379 did not respond', ['10.0.0.6:26379']],
  ];
  for (const [what, answers, text, silent] of cases) {
    it(`reports a problem when ${what}`, () => {
      const views = viewsOf(answers, silent);
      expect(views.every((view) => view.is_ok)).to.equal(false);
      expect(renderVirtualAddressTable(views)).to.include(text);
    });
  }

  it('is complete even if the first host to respond has no server and knows of no address', () => {
    const views = viewsOf([unaware('10.0.0.1'), HOLDER]);
    expect(views).to.have.length(1);
    expect(views[0]).to.deep.include({ group: 'telemetry', is_at: ['10.0.0.5'], is_ok: true });
  });

  it('is replaced by a sentence when there is no address, and the exit code is 0', async () => {
    const self = monitorId('127.0.0.1:26379');
    bed.supervisor.snapshots = [sampleSnapshot({ self, monitors: [sampleMonitor({ monitor: self })] })];
    const result = await run('show', 'address');
    const json = await run('show', 'address', '--json');
    expect(result).to.include({ exitCode: 0, stderr: '' });
    expect(result.stdout).to.match(/^No virtual addresses are configured\. .*virtual_addresses .*\n$/);
    expect([json.exitCode, JSON.parse(json.stdout)]).to.deep.equal([0, { addresses: [] }]);
  });

  it('reports that nothing is known when no monitor of the group responds', async () => {
    const self = monitorId('127.0.0.9:26379');
    bed.supervisor.snapshots = [sampleSnapshot({ self, monitors: [sampleMonitor({ monitor: self })] })];
    const result = await run('show', 'address');
    expect(result).to.include({ exitCode: 3, stdout: '' });
    expect(result.stderr).to.include('no monitor of ').and.include('same http_port');
  });

  it('counts a host as confirming only if it sees the address at the MAC address of its holder', () => {
    const other = answerOf('10.0.0.6', { mac_address: '02:00:00:00:00:09' });
    const views = viewsOf([HOLDER, other, answerOf('10.0.0.7', { mac_address: null })]);
    expect(views[0]?.confirmed_by).to.deep.equal([]);
  });

  it('queries every monitor of the group', async () => {
    const report = { address: '10.0.0.100/32', interfaceName: 'eth0', isHere: true, heldForMs: 50_900 };
    const rest = { kernelSeconds: 3, seenAt: MAC, problem: null };
    Object.assign(bed.supervisor, { addresses: async () => [{ ...report, ...rest }] });
    const self = monitorId('127.0.0.1:26379');
    const monitors = [sampleMonitor({ monitor: self }), sampleMonitor({ monitor: monitorId('127.0.0.9:26379') })];
    const lease = { isOn: true, localMonitor: self, heldMs: 3000, promises: [] };
    bed.supervisor.snapshots = [sampleSnapshot({ self, monitors, lease })];
    const result = await run('show', 'address', '--json');
    expect(result.exitCode).to.equal(1);
    const { addresses } = JSON.parse(result.stdout) as { addresses: object[] };
    expect(addresses[0]).to.deep.include({ should_be_at: '127.0.0.1', is_at: ['127.0.0.1'], held_seconds: 50 });
    expect(result.stdout).to.include('127.0.0.9:26379 did not respond');
  });
});
