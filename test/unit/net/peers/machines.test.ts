import { expect } from 'chai';
import { monitorId } from '../../../../sentinel/index.js';
import { Machines } from '../../../../src/net/peers/machines.js';
import { nodeFileSystem } from '../../../../src/platform/files/file-system.js';
import { listLog } from '../../../kit/list-log.js';
import { createManualTimers } from '../../../kit/manual-timers.js';
import { useTempDirectory } from '../../../kit/temp-directory.js';

const OLD = { monitor: monitorId('db1:26379'), runId: 'old', instance: 'first', address: '10.0.0.5' };
const NEW = { ...OLD, runId: 'new', instance: 'second', address: '10.0.0.8' };

describe('the machines behind a host name', () => {
  const timers = createManualTimers();
  const at = useTempDirectory();
  let machines: Machines;
  const open = () =>
    new Machines({ fs: nodeFileSystem, file: at('peers.json'), leaseMs: () => 5000, timers, log: listLog([]) });

  beforeEach(() => {
    machines = open();
    machines.noteLinked(OLD);
  });

  afterEach(() => machines.close());

  it('admit a new one only when the promises to the old one have expired', () => {
    timers.advance(60_000);
    expect(machines.refusalOf(NEW)).to.equal('name-in-use');
    machines.noteLost(OLD.monitor, true);
    timers.advance(5999);
    expect(machines.refusalOf(NEW)).to.equal('name-in-use');
    timers.advance(1);
    expect(machines.refusalOf(NEW)).to.equal(null);
  });

  it('refuse the old one for good, also after a restart, unless it has emptied its state', async () => {
    machines.noteLinked(NEW);
    await machines.close();
    machines = open();
    expect(machines.refusalOf(OLD)).to.equal('replaced-there');
    expect(machines.refusalOf({ ...OLD, runId: 'emptied' })).to.equal(null);
  });

  it('admit at once a monitor that has exited and kept its state, but not a copy of one that is cut off', () => {
    const moved = { ...NEW, runId: OLD.runId };
    machines.noteLost(OLD.monitor, false);
    expect(machines.refusalOf(moved)).to.equal('name-in-use');
    machines.noteLost(OLD.monitor, true);
    expect(machines.refusalOf(moved)).to.equal(null);
  });

  it('admit a restart at the same address at once, but not another machine behind the same gateway', () => {
    expect(machines.refusalOf({ ...OLD, instance: 'second' })).to.equal(null);
    expect(machines.refusalOf({ ...NEW, address: OLD.address })).to.equal('name-in-use');
  });

  it('do not include a peer that is known by its IP address', () => {
    const monitor = monitorId('10.0.0.5:26379');
    machines.noteLinked({ ...OLD, monitor });
    expect(machines.refusalOf({ ...NEW, monitor })).to.equal(null);
  });
});
