import { expect } from 'chai';
import { timetableOf } from '../../../../../src/cli/commands/run/timetable.js';

describe('the timetable of ts run', () => {
  for (const [title, cron, timeZone, from, slots] of [
    ['is in UTC by default', '@daily', undefined, '01-01T12:00', ['01-02T00:00']],
    ['runs a skipped time at once', '30 2 * * *', 'Europe/Berlin', '03-27T22:00', ['03-28T01:00', '03-29T00:30']],
    ['runs a repeated time once', '30 2 * * *', 'Europe/Berlin', '10-30T22:00', ['10-31T00:30', '11-01T01:30']],
    ['stays hourly in a repeated hour', '30 * * * *', 'Europe/Berlin', '10-31T00:00', ['10-31T00:30', '10-31T01:30']],
    ['keeps a day without a midnight', '0 0 * * *', 'America/Santiago', '09-05T02:00', ['09-05T04:00', '09-06T03:00']],
  ] as const) {
    it(`${title}, whenever a leader asks`, () => {
      const timetable = timetableOf({ cron, timeZone });
      const times = slots.map((slot) => Date.parse(`2027-${slot}Z`));
      for (let at = Date.parse(`2027-${from}Z`); at < Math.max(...times); at += 15 * 60_000)
        for (const asked of [at - 1, at]) expect(timetable?.next(asked)).to.equal(times.find((time) => time > asked));
    });
  }

  for (const [cron, day] of [
    ['0 0 2 * MON', '02'],
    ['0 0 */2 * MON', '11'],
    ['0 0 0 8-14 * */7', '10'],
  ] as const)
    it(`combines the days of ${cron} as a crontab does`, () => {
      expect(timetableOf({ cron })?.next(Date.parse('2027-01-01'))).to.equal(Date.parse(`2027-01-${day}`));
    });

  it('changes with the times, but not with the handling of missed runs', () => {
    const { expression } = timetableOf({ cron: '@daily' }) ?? {};
    expect(timetableOf({ cron: '@daily', rerun: true, catchUp: '1h' })).to.include({ expression });
    for (const other of [{ cron: '@hourly' }, { cron: '@daily', timeZone: 'Asia/Tokyo' }, { every: '1h' }])
      expect(timetableOf(other)).not.to.include({ expression });
  });

  for (const [options, problem] of [
    [{ cron: '61 * * * *' }, 'is invalid'],
    [{ cron: '' }, 'is invalid'],
    [{ cron: '02:30' }, 'not a cron expression'],
    [{ cron: '0 0 30 2 *' }, 'never due'],
    [{ cron: '@reboot' }, 'is invalid'],
    [{ cron: '@daily', timeZone: 'Berlin' }, '"Berlin" is unknown'],
    [{ every: '1h', timeZone: 'UTC' }, 'needs --cron'],
    [{ every: '10ms' }, '--every: "10ms"'],
    [{ rerun: true }, 'need --cron or --every'],
  ] as const)
    it(`refuses ${JSON.stringify(options)}`, () => void expect(() => timetableOf(options)).to.throw(problem));
});
