import { expect } from 'chai';
import { rmSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readPosition } from '../../../src/engines/galera/position.js';
import { ROOT } from '../../../tools/root.js';
import { runCommand } from '../../kit/run-command.js';
import { useTempDirectory } from '../../kit/temp-directory.js';

const UUID = '5f2c91d0-0000-11f1-8000-000000000001';

describe('the recorded position of a Galera node', () => {
  const at = useTempDirectory();
  const read = () => readPosition(at('position'));
  const runScript = () =>
    runCommand(join(ROOT, 'bin/quorate-galera-position'), [at('position'), `--defaults-file=${at('my.cnf')}`]);
  const record = async (uuid?: string) => {
    if (uuid !== undefined) writeFileSync(at('grastate.dat'), `uuid:    ${uuid}\nseqno:   42\nsafe_to_bootstrap: 1\n`);
    writeFileSync(at('my.cnf'), `[mysqld]\ndatadir = ${at()}\n`);
    await runScript();
    return read();
  };

  it('is that of grastate.dat, until that file is changed or removed', async () => {
    expect(await record(UUID)).to.deep.equal({ uuid: UUID, seqno: 42, wasLast: true });
    utimesSync(at('position'), 1, 1);
    expect(await read()).to.equal('unrecorded');
    await record();
    rmSync(at('grastate.dat'));
    expect(await read()).to.equal('unrecorded');
  });

  it('is invalid for an empty or inconsistent node, and after an interrupted state transfer', async () => {
    expect(await record()).to.equal('invalid');
    expect(await record(UUID.replace(/\w/g, '0'))).to.equal('invalid');
    writeFileSync(at('sst_in_progress'), '');
    expect(await record(UUID)).to.equal('invalid');
  });

  it('is not taken from the default data directory when the options cannot be read', async () => {
    await record(UUID);
    rmSync(at('my.cnf'));
    expect(await runScript().catch(String)).to.contain('Could not open required defaults file');
    expect(await read()).to.equal('unrecorded');
  });
});
