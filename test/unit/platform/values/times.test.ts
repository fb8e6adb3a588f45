import { expect } from 'chai';
import { LAST_UNIX_MS, zonedTime } from '../../../../src/platform/values/times.js';
import { inTimeZone } from '../../../kit/time-zone.js';

describe('a formatted timestamp', () => {
  for (const [zone, text] of [
    ['UTC', '2027-01-15 08:00:00 UTC'],
    ['Europe/Berlin', '2027-01-15 09:00:00 UTC+01:00'],
    ['Asia/Kolkata', '2027-01-15 13:30:00 UTC+05:30'],
    ['America/St_Johns', '2027-01-15 04:30:00 UTC-03:30'],
  ] as const) {
    it(`includes the time zone: ${text}`, () => {
      expect(inTimeZone(zone, () => zonedTime(1_800_000_000_000))).to.equal(text);
    });
  }

  it('is clamped to the maximum date', () => {
    const last = inTimeZone('UTC', () => zonedTime(2 * LAST_UNIX_MS));
    expect(last).to.equal('275760-09-13 00:00:00 UTC');
  });
});
