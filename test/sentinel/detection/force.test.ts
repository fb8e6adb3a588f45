import { expect } from 'chai';
import { bestForcible } from '../../../sentinel/detection/force.js';
import { Lab, S, reportOf } from '../../kit/worlds/lab.js';

describe('the server that is suggested for a forced promotion', () => {
  /** All servers were restarted from their logs. The last master, 5, came back as a replica. */
  function afterRestart(hasData: boolean): Lab {
    const lab = Lab.well({ self: 7 });
    const at = (history: string, offset: number) => ({ history, offset, ancestors: [] });
    lab.see(5, reportOf('replica', { instance: 'new', position: at('x', 0), hasData }));
    lab.see(6, reportOf('master', { instance: 'new', position: at('y', 50), hasData: true }));
    return lab.see(7, reportOf('replica', { instance: 'new', position: at('z', 0), hasData: true }));
  }

  it('is the last master if no history can be compared, whatever the offsets are', () => {
    expect(bestForcible(afterRestart(true).state)).to.equal(S(5));
  });

  it('is not the last master if that is empty', () => {
    expect(bestForcible(afterRestart(false).state)).to.equal(S(6));
  });
});
