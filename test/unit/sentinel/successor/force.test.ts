import { expect } from 'chai';
import { bestForcible } from '../../../../sentinel/successor/force.js';
import { previewOf } from '../../../../sentinel/index.js';
import { Lab, S, at, reportOf, type LabOptions } from '../../../kit/worlds/lab.js';
import { reportMasterDown } from '../../../kit/worlds/leadership-lab.js';

describe('the server that is suggested for a forced promotion', () => {
  /** All servers were restarted from their append-only files. The last master, 5, came back as a replica. */
  function afterRestart(hasData: boolean): Lab {
    const lab = Lab.healthy({ self: 7 });
    const on = (lineage: string, offset: number) => ({ lineage, offset, ancestors: [] });
    lab.see(5, reportOf('replica', { instance: 'new', position: on('x', 0), hasData }));
    lab.see(6, reportOf('master', { instance: 'new', position: on('y', 50), hasData: true }));
    return lab.see(7, reportOf('replica', { instance: 'new', position: on('z', 0), hasData: true }));
  }

  it('is the last master if no lineage can be compared, whatever the offsets are', () => {
    expect(bestForcible(afterRestart(true).state)).to.equal(S(5));
  });

  it('is not the last master if that is empty', () => {
    expect(bestForcible(afterRestart(false).state)).to.equal(S(6));
  });
});

describe('a forced promotion', () => {
  /** The master was last seen at offset 1000. */
  function afterLoss(settings: LabOptions['settings'] = {}): Lab {
    const lab = Lab.healthy({ self: 6, settings });
    reportMasterDown(lab);
    lab.pass(100);
    reportMasterDown(lab);
    lab.see(6, reportOf('replica', { position: at(1000) })).see(7, reportOf('replica', { position: at(1176) }));
    lab.state.leadership = { state: 'idle' };
    return lab;
  }

  it('names the writes that another replica got after the last probe of the master', () => {
    expect(previewOf(afterLoss().state, { kind: 'force', server: S(6) })).to.include({ missingBytes: 176 });
  });

  it('is suggested last for a server in never_promote, and reports that the server is barred', () => {
    const { state } = afterLoss({ neverPromoted: [S(7)] });
    expect(bestForcible(state)).to.equal(S(6));
    expect(previewOf(state, { kind: 'force', server: S(7) })).to.include({ neverPromote: true });
  });
});
