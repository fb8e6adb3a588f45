import { existsSync } from 'node:fs';
import { expect } from 'chai';
import { serverId } from '../../../../sentinel/index.js';
import { allowlistOf } from '../../../../src/config/allowlist.js';
import { splitEntry } from '../../../../src/config/file/document.js';
import { loadConfig } from '../../../../src/config/load.js';
import { serviceKind } from '../../../../src/engines/checked/checked-kind.js';
import { CHECK_KEYS } from '../../../../src/engines/checked/health-check.js';
import { nodeFileSystem } from '../../../../src/platform/files/file-system.js';
import { systemTimers as timers } from '../../../../src/platform/timers.js';
import { listLog } from '../../../kit/list-log.js';

/** Nothing listens on this port. */
const [LOCAL, OTHER] = [serverId('127.0.0.1:1'), serverId('127.0.0.2:1')];

async function probe(check: object, master = OTHER, more = {}) {
  const engineKeys = { check: CHECK_KEYS.check.parse({ timeout: '1m', ...check }) };
  const home = { address: '127.0.0.1', directory: '/', fs: nodeFileSystem, group: 'proxy', log: listLog([]) };
  const servers = [LOCAL, OTHER];
  const engine = serviceKind.open(
    { auth: null, tls: null, engineKeys, servers, ...more },
    { clientName: 'test', timers, home },
  );
  engine.noteGroup?.({ servers, voters: [], master });
  const result = await engine.attach(LOCAL).probe(60_000);
  await engine.close?.();
  return result;
}

describe('the engine for any service', () => {
  it('needs no open port with a command, unless the check names one', async () => {
    expect(await probe({ command: ['true'] })).to.include({ kind: 'answered', role: 'replica' });
    expect(await probe({ command: ['true'], port: 1 })).to.deep.equal({ kind: 'refused' });
  });

  it('shows why a command fails on a standby, and lets a master fail over', async () => {
    const command = ['sh', '-c', 'echo no zone >&2; exit 1'];
    expect(await probe({ command })).to.include({
      fault: 'unhealthy',
      detail: 'its check.command failed: sh: no zone',
    });
    expect(await probe({ command }, LOCAL)).to.deep.equal({ kind: 'silent' });
  });

  it('tells a missing program from an unhealthy service', async () => {
    expect(await probe({ command: ['/nonexistent'] })).to.include({ fault: 'bad-script' });
  });

  it('leaves no process of a command behind', async () => {
    const result = await probe({ command: ['sh', '-c', 'sleep 60 & echo /proc/$! >&2; exit 1'] });
    const [entry = '/'] = /\/proc\/\d+/.exec(JSON.stringify(result)) ?? [];
    expect(existsSync(entry)).to.equal(false);
  });

  it('is unhealthy without the interface of its address, unless hooks move that', async () => {
    const [check, virtualAddresses] = [{ command: ['true'] }, [{ address: '10.0.0.100', interfaceName: 'absent0' }]];
    expect(await probe(check, OTHER, { virtualAddresses })).to.include({ fault: 'unhealthy' });
    expect(await probe(check, OTHER, { virtualAddresses, addressMode: 'hooks' })).to.include({ kind: 'answered' });
  });

  it('keeps the command out of the cluster configuration', () => {
    const { own } = splitEntry('groups', { engine: 'service', check: { path: '/', command: ['true'] } });
    expect(own).to.deep.equal({ check: { command: ['true'] } });
  });

  it('has the right to move the address, but not to block the service, kill it or reset its host', () => {
    const text = `monitor: { address: 10.0.0.5, watchdog_device: /dev/watchdog }
groups:
  - name: proxy
    engine: service
    servers: [10.0.0.5:443, 10.0.0.6:443]
    virtual_addresses: [{ address: 10.0.0.100/32, interface: eth0 }]
    down_after: 1s
`;
    const config = loadConfig(text, 'q.yaml', { hostName: 'lb1', readReferencedFile: () => expect.fail() });
    expect(allowlistOf(config, null)).to.equal('address eth0 10.0.0.100/32\n');
  });
});
