import { expect } from 'chai';
import { ServerHealth } from '../../../../sentinel/state/health.js';
import { periodsOf, smallGroup, type CoreConfig } from '../../../../sentinel/model/config.js';
import {
  forgetSilence,
  evaluateHealth,
  missingMs,
  onProbed,
  suspicionMs,
  type HealthContext,
} from '../../../../sentinel/detection/detector.js';
import type { ProbeResult } from '../../../../sentinel/model/report.js';
import { M, S, reportOf } from '../../../kit/worlds/lab.js';

const config: CoreConfig = smallGroup({ self: M(6), servers: [S(5)], voters: [M(5), M(6), M(7)] });
const far: HealthContext = {
  isLocalMonitor: false,
  provenGoneAtMs: null,
  isMaster: true,
  lease: 'none',
  usualMs: 0,
  firstLeaseMs: 0,
  orphanedSinceMs: null,
  hasLostData: false,
};
const slowDisks: HealthContext = { ...far, firstLeaseMs: 3000 };
const near: HealthContext = { ...far, isLocalMonitor: true };
const replica: HealthContext = { ...far, isMaster: false };
const lost: HealthContext = { ...far, hasLostData: true };
const proven: HealthContext = { ...far, provenGoneAtMs: 50 };

const ANSWERS: Readonly<Record<string, ProbeResult>> = {
  refused: { kind: 'refused' },
  silent: { kind: 'silent' },
  loading: { kind: 'loading' },
  faulty: { kind: 'faulty', fault: 'wrong-password', detail: 'x' },
  master: reportOf('master'),
  replica: reportOf('replica'),
  fenced: reportOf('master', { isFenced: true }),
};

describe('detector', () => {
  const rows: readonly [string, HealthContext, string, string | null, boolean][] = [
    ['a server that responds is not suspect', far, '0? 1:master 900', null, false],
    ['a refusal seen by the local monitor is immediate proof', near, '0? 1:refused', 'refused', true],
    ['one refusal by a server on another host is not proof', far, '0? 1:refused 500', 'refused', false],
    ['two refusals 99 ms apart are not proof', far, '0? 1:refused 99? 100:refused', 'refused', false],
    ['two refusals 100 ms apart are proof', far, '0? 1:refused 100? 101:refused', 'refused', true],
    [
      'two refusals with silence between them are not proof',
      far,
      '0? 1:refused 100? 300:silent 301? 302:refused',
      'refused',
      false,
    ],
    ['a refusal that lasts for down_after is proof', far, '0? 1:refused 1001', 'refused', true],
    ['a probe unanswered for 100 ms does not make a server suspect', far, '0? 100', null, false],
    ['a probe unanswered for longer does', far, '0? 101', 'silent', false],
    ['silence is a failure after down_after', far, '0? 1001', 'silent', true],
    ['silence is not a failure at exactly down_after', far, '0? 1000', 'silent', false],
    ['silence counts from the oldest unanswered probe', far, '0? 600:silent 700? 1001', 'silent', true],
    ['a response ends the silence', far, '0? 600:silent 700? 701:master 1500? 1550', null, false],
    ['silence is a failure after down_after for the local monitor, too', near, '0? 1001', 'silent', true],
    ['loading is not a failure', far, '0? 1:loading 9000? 9001:loading', 'loading', false],
    ['loading is a failure after reboot_after', far, '0? 1:loading 10001? 10002:loading', 'loading', true],
    ['a master that reports being a replica is suspect', far, '0? 1:replica 900', 'role-mismatch', false],
    [
      'a master that still reports that after down_after is down',
      far,
      '0? 1:replica 1000? 1002:replica',
      'role-mismatch',
      true,
    ],
    ['a replica may report being a replica', replica, '0? 1:replica 900? 2001:replica', null, false],
    ['a configuration fault is not a failure', far, '0? 1:faulty 5000', null, false],
    ['a master that stays fenced is down after down_after', far, '0? 1:fenced 1000? 1002:fenced', 'fenced', true],
    ['a fenced master gets the time that the disks need', slowDisks, '0? 1:fenced 1000? 1002:fenced', 'fenced', false],
    [
      'a fenced master that can no longer be read does not count as fenced',
      far,
      '0? 1:fenced 500? 501:faulty 5000',
      null,
      false,
    ],
    ['a master that has lost its data is down immediately', lost, '0? 1:master', 'refused', true],
    [
      'the local monitor is trusted immediately when it reports that the process has exited',
      proven,
      '0? 1:master 51',
      'refused',
      true,
    ],
    ['a response from the server after that report overrides it', proven, '0? 60:master', null, false],
    ['a monitor that has never seen the server trusts the local monitor', proven, '51', 'refused', true],
  ];
  for (const [what, from, steps, evidence, isDown] of rows) {
    it(what, () => {
      const health = watch(from, steps);
      expect(health.evidence).to.equal(evidence);
      expect(health.isDown).to.equal(isDown);
    });
  }

  it('reports changes, and only changes', () => {
    const health = new ServerHealth(S(5), 0);
    const moment = (now: number) => ({ config, periods: periodsOf(config), timers: new Map(), now });
    expect(evaluateHealth(health, near, moment(0))).to.equal(false);
    onProbed(health, { kind: 'refused' }, 1);
    expect(evaluateHealth(health, near, moment(1))).to.equal(true);
    expect(health.downSinceMs).to.equal(1);
    expect(evaluateHealth(health, near, moment(2))).to.equal(false);
    onProbed(health, reportOf('master'), 3);
    expect(evaluateHealth(health, near, moment(3))).to.equal(true);
    expect(health.downSinceMs).to.equal(null);
  });

  it('a suspended monitor does not count the silence during its suspension', () => {
    const health = watch(far, '0? 400:silent 500?');
    forgetSilence(health, 5000);
    expect(missingMs(health, 5000)).to.equal(0);
    expect(health.nextProbeAtMs).to.equal(5000);
    evaluateHealth(health, far, { config, periods: periodsOf(config), timers: new Map(), now: 5050 });
    expect(health.evidence).to.equal(null);
  });

  it('suspects a server sooner when down_after is short', () => {
    expect(suspicionMs(config)).to.equal(100);
    expect(suspicionMs({ ...config, downAfterMs: 200 })).to.equal(50);
  });

  it('keeps the last report of a server that stops responding', () => {
    const health = watch(far, '0? 1:master 200? 300:silent');
    expect(health.report?.role).to.equal('master');
    expect(health.reportedAtMs).to.equal(1);
  });
});

/** `0?` is a probe sent at 0 ms, `1:refused` a response at 1 ms, `900` a moment at which the server is evaluated. */
function watch(from: HealthContext, steps: string): ServerHealth {
  const health = new ServerHealth(S(5), 0);
  for (const [, time, mark, answer] of steps.matchAll(/(\d+)([?:]?)(\w*)/g)) {
    const now = Number(time);
    if (mark === '?') health.askedAtMs = now;
    const result = ANSWERS[answer ?? ''];
    if (result !== undefined) onProbed(health, result, now);
    evaluateHealth(health, from, { config, periods: periodsOf(config), timers: new Map(), now });
  }
  return health;
}
