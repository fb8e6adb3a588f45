import { expect } from 'chai';
import { isReadyToStop, watchdogCommand } from '../../../../sentinel/index.js';
import { Lab, S, groupStateOf, heartbeatOf, recordOf, reportOf } from '../../../kit/worlds/lab.js';
import { afterFounding, ended, heartbeatUnderPlan, inFailover, stored } from '../../../kit/worlds/leadership-lab.js';

const WATCHDOG_OFF = { isWatchdogOff: true };
const pause = { forMs: 60_000, untilUnixMs: 60_000, reason: 'upgrade' };
const disarmed = recordOf({ groupState: groupStateOf({ isDisarmed: true }) });

const isDisarmed = ({ state }: Lab): boolean => state.record.groupState?.isDisarmed === true;
const commandOf = ({ state }: Lab): string | undefined => watchdogCommand(state)?.kind;

describe('the first group state', () => {
  it('says that the master has no watchdog, unless the master is fenced', () => {
    expect([false, true].map((isFenced) => isDisarmed(afterFounding(isFenced)))).to.deep.equal([true, false]);
  });

  it('is amended without an election once an unfence has proven that the watchdog is armed', () => {
    const lab = afterFounding(false).grantLease();
    expect(lab.wanted('unfence')).to.deep.equal([{ kind: 'unfence', server: S(5) }]);
    expect([isDisarmed(lab), commandOf(lab)]).to.deep.equal([true, 'renew']);
    expect(isDisarmed(lab.performed('unfence', 5))).to.equal(false);
    expect(lab.state.record.groupState).to.include({ epoch: 1, version: 2 });
  });

  it('is not amended if that unfence fails', () => {
    const lab = afterFounding(false).grantLease().performed('unfence', 5, { isDone: false, reason: 'not armed' });
    expect(isDisarmed(lab.passHealthy(300))).to.equal(true);
  });
});

describe('a master whose watchdog is switched off', () => {
  it('is unfenced only when a majority has stored that', () => {
    const lab = afterFounding(true, WATCHDOG_OFF).grantLease();
    expect([isDisarmed(lab), lab.wanted('unfence')]).to.deep.equal([true, []]);
    stored(lab);
    expect(lab.pass(1).wanted('unfence')).to.deep.equal([{ kind: 'unfence', server: S(5), isDisarmed: true }]);
    lab.performed('unfence', 5);
    expect([isDisarmed(lab), commandOf(lab)]).to.deep.equal([true, 'disarm']);
  });

  it('stays fenced under a group state from an earlier run of its monitor, which a majority may lack', () => {
    const lab = new Lab({ self: 5, record: disarmed, settings: WATCHDOG_OFF }).meet().seeAll({ isFenced: true });
    expect([lab.grantLease().wanted('unfence'), commandOf(lab)]).to.deep.equal([[], 'renew']);
  });

  it('counts as armed again only after another unfence', () => {
    const lab = afterFounding(false, WATCHDOG_OFF).grantLease().performed('unfence', 5);
    lab.feed({ kind: 'reconfigured', config: { ...lab.state.config, isWatchdogOff: false } }).take();
    for (let n = 0; n < 22; n++) lab.passHealthy(50).grantLease();
    expect([isDisarmed(lab), lab.wanted('unfence')]).to.deep.equal([true, [{ kind: 'unfence', server: S(5) }]]);
    expect(isDisarmed(lab.performed('unfence', 5))).to.equal(false);
  });
});

describe('a monitor that is stopping', () => {
  const leading = (): Lab => afterFounding(true).grantLease().performed('unfence', 5);

  it('leaves the watchdog of its master armed unless failovers are paused', () => {
    const lab = leading().feed({ kind: 'stopping' });
    expect([isDisarmed(lab), commandOf(lab), isReadyToStop(lab.state)]).to.deep.equal([false, 'renew', true]);
  });

  it('disarms that watchdog during a pause, but only when a majority has stored that', () => {
    const lab = leading().ask({ kind: 'pause', pause });
    stored(lab);
    expect(isDisarmed(lab.pass(50))).to.equal(false);
    lab.feed({ kind: 'stopping' });
    expect([isDisarmed(lab), commandOf(lab), isReadyToStop(lab.state)]).to.deep.equal([true, 'renew', false]);
    stored(lab);
    expect([commandOf(lab), isReadyToStop(lab.state)]).to.deep.equal(['disarm', true]);
  });

  it('stays as a voter during a pause until it has stored that', () => {
    const record = recordOf({ groupState: groupStateOf({ pause }), longestLeaseMs: 1000 });
    const lab = Lab.healthy({ record }).hear(5, heartbeatOf({ lease: { lengthMs: 1000 }, withdrawals: 1 }));
    expect(isReadyToStop(lab.feed({ kind: 'stopping' }).state)).to.equal(false);
    lab.hearWrite(5, groupStateOf({ version: 2, pause, isDisarmed: true }));
    expect(isReadyToStop(lab.state)).to.equal(true);
  });
});

describe('a failover from a master without a watchdog', () => {
  function planned(): Lab {
    const lab = inFailover({}, disarmed);
    stored(lab);
    return lab;
  }

  it('promotes only when the master’s local monitor has confirmed its fence, and the successor has a watchdog', () => {
    const lab = planned();
    expect(lab.promotions()).to.deep.equal([]);
    expect(lab.hear(5, heartbeatUnderPlan(lab, { masterFence: 'own' })).promotions()).to.have.length(1);
    ended(lab, 'promote', 6);
    expect([lab.state.record.groupState?.master, isDisarmed(lab)]).to.deep.equal([S(6), false]);
  });

  it('ends if that monitor exits first, and is not tried again', () => {
    const lab = planned().lose(5);
    lab.take();
    for (let n = 0; n < 100; n++) lab.pass(50).hear(7, heartbeatUnderPlan(lab)).seeReplicas();
    expect([lab.promotions(), lab.wanted('powerOff'), lab.sent('voteRequest')]).to.deep.equal([[], [], []]);
    expect(lab.notes().join()).to.include('may still accept writes').and.include('--force');
  });
});

describe('a fenced master whose local monitor has been gone for down_after', () => {
  it('is down at once if its watchdog was armed, because nothing can let it continue', () => {
    const isDown = (record = recordOf()): boolean => {
      const lab = Lab.healthy({ record }).lose(5);
      for (let n = 0; n < 22; n++) lab.pass(50).hear(7, heartbeatOf()).seeAll();
      return lab
        .see(5, reportOf('master', { isFenced: true }))
        .emitted()
        .includes('serverDown');
    };
    expect([isDown(), isDown(disarmed)]).to.deep.equal([true, false]);
  });
});
