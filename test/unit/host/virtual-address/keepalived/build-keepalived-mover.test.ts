import { expect } from 'chai';
import { keepalivedMoverOf } from '../../../../../src/host/virtual-address/keepalived/build-keepalived-mover.js';
import { systemTimers } from '../../../../../src/platform/timers.js';
import { listLog } from '../../../../kit/list-log.js';
import { sampleHostFile, TELEMETRY } from '../../../../kit/monitor/sample-host-file.js';
import { useTempDirectory } from '../../../../kit/temp-directory.js';

describe('keepalivedMoverOf', () => {
  const at = useTempDirectory();

  it('warns instead of throwing if a group has shrunk to a size that keepalived.conf cannot express', async () => {
    const { config: full } = sampleHostFile([
      {
        ...TELEMETRY,
        address_mode: 'keepalived',
        keepalived: { virtual_router_id: 51, track_file: at('hold') },
        virtual_addresses: [{ address: '10.0.0.100/32', interface: 'eth0' }],
      },
    ]);
    const groups = full.groups.map((group) => ({ ...group, servers: group.servers.slice(0, 1) }));
    const warnings: unknown[] = [];
    const options = {
      config: { ...full, groups },
      file: () => ({ ...full, groups }),
      members: () => new Map(),
      timers: systemTimers,
      log: listLog([]),
      onVirtualAddress: () => undefined,
      onVirtualAddressWarning: (_group: string, text: string | null) => void warnings.push(text),
    };
    for (const group of groups) await keepalivedMoverOf(options, group)?.close();
    expect(warnings.join()).to.include('cannot generate keepalived.conf: group telemetry has too few hosts');
  });
});
