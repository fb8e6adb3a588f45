import { expect } from 'chai';
import type { ChannelDocument, ChannelTest } from '../../../src/api/notifications.js';
import type { EventDocument } from '../../../src/api/event.js';
import { useMonitor } from './use-monitor.js';

const MAIL: ChannelDocument = {
  channel: 'mail ops@example.org',
  pending: 0,
  sender: '10.0.0.5:26379',
  last_sent_at: '2027-01-15T08:00:00.000Z',
  problem: null,
};
const PROGRAM: ChannelDocument = {
  channel: 'program /etc/quorate/hook',
  pending: 2,
  sender: null,
  last_sent_at: null,
  problem: '10.0.0.6:26379: /etc/quorate/hook: exited with 1',
};

describe('notification receivers', () => {
  const { bed, run } = useMonitor();
  let channels: readonly ChannelDocument[] = [];
  let tests: readonly ChannelTest[] = [];
  const samples: EventDocument[] = [];
  beforeEach(() => {
    samples.length = 0;
    bed.supervisor.notifications = () => channels;
    bed.supervisor.testNotifications = async (sample) => {
      samples.push(sample);
      return tests;
    };
  });

  it('are shown with their pending events and their sender', async () => {
    channels = [MAIL];
    const { exitCode, stdout } = await run('show', 'notifications');
    expect(exitCode).to.equal(0);
    expect(stdout).to.match(/^Channel +Waiting +Sent By +Last Sent +Problem\n/);
    expect(stdout).to.match(/\nmail ops@example\.org +0 +10\.0\.0\.5:26379 +2027-01-15 \d\d:00:00 +-\n$/);
    expect(JSON.parse((await run('show', 'notifications', '--json')).stdout)).to.deep.equal({
      groups: [{ group: 'telemetry', monitor: '10.0.0.5:26379', channels }],
    });
  });

  it('are shown with their problems', async () => {
    channels = [MAIL, PROGRAM];
    const { exitCode, stdout } = await run('show', 'notifications');
    expect(exitCode).to.equal(1);
    expect(stdout).to.match(/\nprogram \S+ +2 +every monitor +- +10\.0\.0\.6:26379: \S+ exited with 1\n$/);
    channels = [];
    expect(await run('show', 'notifications')).to.deep.include({
      exitCode: 0,
      stdout: 'No notification receivers are configured.\n',
    });
  });

  it('receive a test notification', async () => {
    tests = [{ channel: 'mail ops@example.org', problem: null }];
    expect(await run('check', 'notifications')).to.deep.include({
      exitCode: 0,
      stdout: 'mail ops@example.org: 10.0.0.5:26379 sent a test event\n',
    });
    expect(samples.map(({ event, group, reported_by }) => [event, group, reported_by])).to.deep.equal([
      ['test', 'telemetry', '10.0.0.5:26379'],
    ]);
  });

  it('are named if they cannot be reached', async () => {
    tests = [{ channel: 'webhook example.org', problem: 'the receiver returned HTTP 500' }];
    expect(await run('check', 'notifications')).to.deep.include({
      exitCode: 1,
      stdout: 'webhook example.org: 10.0.0.5:26379 cannot send: the receiver returned HTTP 500\n',
    });
    expect(JSON.parse((await run('check', 'notifications', '--json')).stdout)).to.deep.include({ tests });
    tests = [];
    const { exitCode, stderr } = await run('check', 'notifications');
    expect(exitCode).to.equal(64);
    expect(stderr).to.contain('has no notification receivers [E_USAGE]');
  });

  it('have a failed test recorded as failed in the history', async () => {
    for (const problem of [null, 'no route']) {
      tests = [{ channel: 'mail', problem }];
      await run('check', 'notifications');
    }
    const outcomes = bed.reception.entries.map(({ outcome, text }) => `${outcome} ${text ?? ''}`);
    expect(outcomes).to.deep.equal(['done ', 'failed mail: no route']);
  });

  it('receive no test notification from an unauthenticated client', async () => {
    await bed.restart({ secret: 'sixteen characters and more' });
    expect((await run('check', 'notifications')).stderr).to.contain('[E_UNAUTHORIZED]');
  });
});
