import { expect } from 'chai';
import { monitorId, serverId } from '../../../sentinel/index.js';
import { IdentityCheck, REFUSED, UNIDENTIFIED } from '../../../src/engines/contract/identity-check.js';
import { nodeFileSystem } from '../../../src/platform/files/file-system.js';
import { listLog } from '../../kit/list-log.js';
import { createManualTimers } from '../../kit/manual-timers.js';

const [DB2, UNMONITORED, NUMERIC] = [serverId('db2:6379'), serverId('db4:6379'), serverId('10.0.0.3:6379')];

describe('the identity check of a server on a named host', () => {
  const timers = createManualTimers();
  let check: IdentityCheck;
  /** What the monitor of db2 sees; null while it is unreachable. */
  let witness: string | null;

  beforeEach(async () => {
    const relay = { ask: () => Promise.resolve(witness && { [DB2]: witness }), serve: () => undefined };
    check = new IdentityCheck({
      home: { address: 'db1', directory: '', fs: nodeFileSystem, group: 'g', log: listLog([]), relay },
      timers,
    });
    const voters = ['db1', 'db2', '10.0.0.3'].map((host) => monitorId(`${host}:26379`));
    check.noteGroup({ servers: [DB2, UNMONITORED, NUMERIC], voters, master: DB2 });
    check.noteLease({ untilMs: 0, hasGroupState: true, mayHaveUnfenced: false });
    witness = 'first';
    expect(await check.confirm(DB2, 'first', '10.0.0.2')).to.equal(true);
    witness = null;
  });

  it('accepts a confirmed process without its monitor, and nothing else', async () => {
    const sightings = ['first', 'second', REFUSED, UNIDENTIFIED];
    const accepted = await Promise.all(sightings.map((each) => check.confirm(DB2, each)));
    expect(accepted).to.deep.equal([true, false, false, false]);
  });

  it('accepts a new process only if its monitor sees the same', async () => {
    witness = 'second';
    expect([await check.confirm(DB2, 'foreign'), await check.confirm(DB2, 'second')]).to.deep.equal([false, true]);
  });

  it('does not take a refusal at an old address for the exit of a server that runs', async () => {
    witness = 'first';
    expect(await check.confirm(DB2, REFUSED)).to.equal(false);
    witness = REFUSED;
    expect(await check.confirm(DB2, REFUSED)).to.equal(true);
  });

  it('accepts refusals after the process closed its connection, until its monitor sees a process again', async () => {
    check.noteClosed(DB2);
    expect(await check.confirm(DB2, REFUSED)).to.equal(true);
    timers.advance(5000);
    expect(await check.confirm(DB2, REFUSED)).to.equal(true);
    witness = 'second';
    expect(await check.confirm(DB2, REFUSED)).to.equal(false);
    witness = null;
    expect(await check.confirm(DB2, REFUSED)).to.equal(false);
  });

  it('does not accept a first refusal long after the connection was closed', async () => {
    check.noteClosed(DB2);
    timers.advance(1000);
    expect(await check.confirm(DB2, REFUSED)).to.equal(false);
  });

  it('points no replica to an address at which a foreign server has responded', async () => {
    expect([check.addressOf(DB2), check.memberAt(serverId('10.0.0.2:6379'))]).to.deep.equal(['10.0.0.2', DB2]);
    await check.confirm(DB2, 'foreign', '10.0.0.2');
    expect(check.addressOf(DB2)).to.equal(null);
  });

  it('accepts a server that is given by IP address, or has no monitor', async () => {
    expect([await check.confirm(NUMERIC, 'any'), await check.confirm(UNMONITORED, 'any')]).to.deep.equal([true, true]);
  });
});
