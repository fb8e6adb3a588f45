import type { GroupSnapshot } from '../../../../sentinel/index.js';
import { isoTime } from '../../../platform/values/times.js';
import type { EventDocument } from './event.js';

/** An event that says nothing, to try how events are sent. Pure. */
export function sampleEvent({ group, epoch, version, self, master }: GroupSnapshot, atUnixMs: number): EventDocument {
  return {
    id: [group, epoch, version, 'test', self, atUnixMs].join('/'),
    group,
    event: 'test',
    at: isoTime(atUnixMs),
    text: `this is a test: nothing has happened. ${self} has sent it`,
    reported_by: self,
    epoch,
    version,
    master,
    data: {},
  };
}
