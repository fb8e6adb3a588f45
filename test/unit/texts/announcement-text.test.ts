import { expect } from 'chai';
import { monitorId } from '../../../sentinel/index.js';
import { eventDetail } from '../../../src/texts/announcement-text.js';

describe('the explanation of an event', () => {
  const arbiter = { group: 'telemetry', monitor: monitorId('[fd00::7]:26379'), server: null };

  const removed = (atUnixMs: number) =>
    eventDetail({ kind: 'hostRemoved', monitor: arbiter.monitor, removal: { ...arbiter, atUnixMs } });

  it('says when an arbiter was removed, and how to add it again', () => {
    expect(removed(Date.UTC(2028, 1, 29, 23, 59, 59, 999))).to.equal(
      'This host was removed from group telemetry at 2028-02-29T23:59:59Z: it does not vote. ' +
        'To add it again, on a member: ts add arbiter fd00::7',
    );
  });

  it('shows a time outside the calendar as the last possible date', () => {
    expect(removed(1e300)).to.include('at +275760-09-13T00:00:00Z:');
  });

  it('is missing if the name of the event is enough', () => {
    expect(eventDetail({ kind: 'monitorResumed' })).to.equal(undefined);
  });
});
