import { expect } from 'chai';
import { masterText } from '../../../../../../src/ports/page/browser/pieces/master-text.js';

describe('the sentence about the master', () => {
  const well = { state: 'ok', master: '10.0.0.5', target: null } as const;
  const at = (seconds: number): string => new Date(seconds * 1000).toISOString();
  const changed = { event: 'master-changed', at: at(0) };

  it('counts from the last change of the master, not from a later pause', () => {
    const history = [changed, { event: 'request', at: at(7000) }];
    expect(masterText(well, history, 7_200_000)).to.equal('10.0.0.5 has been master for 2 hours.');
  });

  it('has no time if no change is known', () => {
    expect(masterText(well, [], 7_200_000)).to.equal('10.0.0.5 is the master.');
  });

  it('names the next, the former, or no master', () => {
    expect(masterText({ ...well, target: '10.0.0.6' }, [changed], 1)).to.equal('10.0.0.6 takes the place of 10.0.0.5.');
    expect(masterText({ ...well, state: 'no-master' }, [changed], 1)).to.equal('10.0.0.5 was master.');
    expect(masterText({ ...well, master: null }, [], 1)).to.equal('There is no master yet.');
  });
});
