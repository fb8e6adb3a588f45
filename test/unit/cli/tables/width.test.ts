import { expect } from 'chai';
import stringWidth from 'fast-string-width';
import { monitorId, serverId } from '../../../../sentinel/index.js';
import { groupSummary } from '../../../../src/api/group.js';
import { renderGroupTable, renderLeaseTables, renderMonitorTables } from '../../../../src/cli/tables/group-tables.js';
import { renderHistory } from '../../../../src/cli/tables/history-table.js';
import { renderServerDetail, renderServerTable } from '../../../../src/cli/tables/server-table.js';
import { renderVirtualAddressTable } from '../../../../src/cli/tables/virtual-address-table.js';
import { EVERY_STATUS } from '../../../kit/monitor/every-status.js';
import { sampleMonitor, sampleServer } from '../../../kit/monitor/sample-snapshot.js';
import { sampleGroup } from '../../../kit/monitor/sample-group.js';

const HOSTS = ['192.168.100.101', '192.168.100.102', '[2001:db8:1234:5678:9abc:def0:1234:5678]'];

/** Long addresses, every status, and monitors with long reasons. */
function crowdedGroup() {
  const order = HOSTS.map((host) => serverId(`${host}:16379`));
  const monitors = HOSTS.map((host) => monitorId(`${host}:26379`));
  const [localMonitor = null] = monitors;
  return sampleGroup({
    order,
    servers: EVERY_STATUS.map((status, place) =>
      sampleServer({ server: order[place % order.length]!, role: place === 0 ? 'master' : 'replica', status }),
    ),
    monitors: monitors.map((monitor) =>
      sampleMonitor({
        monitor,
        votedFor: localMonitor,
        muted: { kind: 'diskFailed', reason: 'EACCES /var/lib/quorate' },
      }),
    ),
    lease: {
      isOn: true,
      localMonitor,
      heldMs: 3600,
      promises: monitors.map((monitor) => ({ monitor, localMonitor: localMonitor!, leftMs: 4200 })),
    },
  });
}

const ADDRESS = {
  group: 'telemetry',
  address: '192.168.100.100/32',
  should_be_at: HOSTS[0]!,
  is_at: HOSTS.slice(0, 2),
  held_seconds: 50,
  lifetime_seconds: 3,
  confirmed_by: HOSTS,
  is_ok: false,
  problems: [],
};

const CHANGE = {
  id: 'telemetry-7-12-master-changed',
  at: '2027-01-15T08:00:00.000Z',
  event: 'master-changed',
  text: `${HOSTS[0]} is now the master, replacing ${HOSTS[2]}, which did not answer.`,
  details: [],
};

describe('in a terminal with 80 columns', () => {
  const group = crowdedGroup();
  const style = { width: 80 };
  for (const [name, table] of [
    ['servers', renderServerTable(group, { ...style, isWide: true })],
    ['groups', renderGroupTable([groupSummary(group)], style)],
    ['monitors', renderMonitorTables([group], style)],
    ['leases', renderLeaseTables([group], style)],
    ['changes', renderHistory([CHANGE], style)],
    ['virtual addresses', renderVirtualAddressTable([ADDRESS], style)],
    ['views of a server', renderServerDetail(group, group.servers[0]!, style)],
  ] as const) {
    it(`the table of ${name} fits without truncating addresses`, () => {
      expect(table.split('\n').filter((line) => stringWidth(line) > 80)).to.deep.equal([]);
      expect(table).to.match(/192\.168\.100\.101\b/);
    });
  }
});
