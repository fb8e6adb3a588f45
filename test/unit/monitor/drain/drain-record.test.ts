import { writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { DrainRecord } from '../../../../src/monitor/drain/drain-record.js';
import { nodeFileSystem } from '../../../../src/platform/files/file-system.js';
import { S } from '../../../kit/worlds/lab.js';
import { useTempDirectory } from '../../../kit/temp-directory.js';

const by = (owner: string, isForced = false) => ({ owner, reason: '', isForced });
const outcomes = async (...requests: Promise<void>[]) =>
  (await Promise.allSettled(requests)).map(({ status }) => status);

const HOST = { fs: nodeFileSystem, nowUnixMs: Date.now };

describe('the drain record', () => {
  const at = useTempDirectory();
  const open = () => new DrainRecord(at('drained'), HOST);

  it('belongs to the first of two owners that request it concurrently, even after a restart', async () => {
    const record = open();
    expect(await outcomes(record.begin(by('alice')), record.begin(by('bob')))).to.deep.equal(['fulfilled', 'rejected']);
    const restarted = open();
    expect(await outcomes(restarted.begin(by('alice')), restarted.end(by('bob')))).to.deep.equal([
      'fulfilled',
      'rejected',
    ]);
    expect(restarted.drain).to.deep.equal(record.drain);
    await restarted.end(by('alice'));
    expect(open().drain).to.equal(null);
  });

  it('passes the order to be restored to an owner who takes it over', async () => {
    const record = open();
    const reorder = { group: 'g', before: [S(5), S(6)], during: [S(6), S(5)] };
    await record.begin(by('alice'));
    await record.noteReorder(reorder);
    await record.begin(by('bob', true));
    expect(open().reorderOf('g')).to.deep.equal(reorder);
    expect(await outcomes(record.end(by('alice')))).to.deep.equal(['rejected']);
  });

  it('has each of many concurrent reorders on disk when it confirms that one', async () => {
    const record = open();
    await record.begin(by('alice'));
    const reorders = Array.from({ length: 20 }, (_, n) => ({ group: `g${n}`, before: [S(5)], during: [S(6)] }));
    const stored = reorders.map(async (reorder) => {
      await record.noteReorder(reorder);
      return open().reorderOf(reorder.group);
    });
    expect(await Promise.all(stored)).to.deep.equal(reorders);
  });

  it('ends only by force if its file is damaged', async () => {
    writeFileSync(at('drained'), '{');
    const record = open();
    expect(await outcomes(record.end(by('alice')), record.end(by('alice', true)))).to.deep.equal([
      'rejected',
      'fulfilled',
    ]);
  });
});
