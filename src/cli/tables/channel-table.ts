import type { NotificationsDocument } from '../../api/notifications.js';
import { printable } from '../../platform/values/printable.js';
import type { Style } from '../terminal/style.js';
import { localTime } from '../../platform/values/times.js';
import { renderTextTable } from './text-table.js';

const HEADS = ['Channel', 'Waiting', 'Sent By', 'Last Sent', 'Problem'];

/** What `ts show notifications` prints: a table for each group. */
export function renderChannelTables(groups: readonly NotificationsDocument[], style?: Style): string {
  const tables = groups.map(({ group, channels }) => {
    const heading = groups.length === 1 ? '' : `Group: ${printable(group)}\n`;
    const rows = channels.map(({ channel, waiting, sender, last_sent_at, problem }) => [
      channel,
      String(waiting),
      sender ?? 'every monitor',
      last_sent_at === null ? '-' : localTime(new Date(last_sent_at)),
      problem === null ? '-' : ({ text: problem, color: 'red' } as const),
    ]);
    return heading + (rows.length === 0 ? 'Events are not sent anywhere.\n' : renderTextTable(HEADS, rows, style));
  });
  return tables.join('\n');
}
