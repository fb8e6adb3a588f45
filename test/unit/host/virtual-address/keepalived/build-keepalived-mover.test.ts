import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { keepalivedMoverOf } from '../../../../../src/host/virtual-address/keepalived/build-keepalived-mover.js';
import { systemTimers } from '../../../../../src/platform/timers.js';
import { listLog } from '../../../../kit/list-log.js';
import { sampleHostFile, TELEMETRY } from '../../../../kit/monitor/sample-host-file.js';

describe('keepalivedMoverOf', () => {
  it('warns instead of throwing if a group has shrunk to a size that keepalived.conf cannot express', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'quorate-mover-'));
    const { config: full } = sampleHostFile([
      {
        ...TELEMETRY,
        address_mode: 'keepalived',
        keepalived: { virtual_router_id: 51, track_file: join(directory, 'hold') },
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
    try {
      for (const group of groups) await keepalivedMoverOf(options, group)?.close();
    } finally {
      rmSync(directory, { recursive: true, force: true });
    }
    expect(warnings.join()).to.include('cannot generate keepalived.conf: group telemetry has too few hosts');
  });
});
