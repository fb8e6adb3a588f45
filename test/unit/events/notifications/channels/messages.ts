import { messageOf, type EventMessage } from '../../../../../src/events/notifications/channels/channel.js';
import { entry } from '../../history/entries.js';

/** A `master-changed` message. */
export const NEW_MASTER: EventMessage = {
  ...messageOf(
    entry(6, 5, {
      event: 'master-changed',
      id: 'g/3/7/master-changed/10.0.0.6:6379',
      text: '10.0.0.6:6379 is now the master, replacing 10.0.0.5:6379',
      master: '10.0.0.6:6379',
      epoch: 3,
      data: { former: '10.0.0.5:6379' },
    }).event,
    () => [],
  ),
  details: ['10.0.0.6:26379 considers 10.0.0.5:6379 down (refused)', 'failover completed in 90 ms'],
};

/** A message for any other event. */
export const SERVER_UP: EventMessage = messageOf(entry(5, 9).event, () => []);
