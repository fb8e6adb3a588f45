import { expect } from 'chai';
import { emitEvent } from '../../../../sentinel/state/state.js';
import { E, Lab, S, recordOf, groupStateOf } from '../../../kit/worlds/lab.js';

describe('an event', () => {
  it('has the version of the group state, its master, and the time of the host', () => {
    const lab = new Lab({
      record: recordOf({ groupState: groupStateOf({ epoch: E(3), version: 7 }) }),
      settings: { group: 'g' },
    });
    lab.state.unixOffsetMs = 1_700_000_000_000.4;
    emitEvent(lab.state, { kind: 'serverUp', server: S(6) });
    const [effect] = lab.wanted('event');
    const circumstances = { atUnixMs: 1_700_000_000_000, version: { epoch: 3, version: 7 }, master: S(5) };
    expect(effect?.event).to.deep.equal({ kind: 'serverUp', server: S(6), ...circumstances });
  });

  it('has no version before the first group state', () => {
    const lab = new Lab({ record: null, settings: { group: 'g' } });
    emitEvent(lab.state, { kind: 'monitorResumed' });
    expect(lab.wanted('event').at(-1)?.event.version).to.equal(null);
  });
});
