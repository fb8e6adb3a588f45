import { AppError, EXIT } from '../../../platform/errors.js';
import type { GroupOptions } from '../../client/options.js';
import { askGroupNames, askNotificationTest } from '../../client/questions.js';
import { askMonitors } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';
import { printable } from '../../../platform/values/printable.js';

/** `ts test events`: the asked monitor sends a sample on every channel, as an event of the first group. */
export async function testEvents(io: Io, options: GroupOptions): Promise<number> {
  const { monitor, tests } = await askMonitors(io, options, async (client) => {
    const [group = ''] = await askGroupNames(client, options.group);
    return askNotificationTest(client, group);
  });
  if (tests.length === 0) {
    throw new AppError('E_USAGE', `${monitor} sends events nowhere`, {
      hint: 'Add notifications to quorate.yaml on every host, and restart the monitors.',
    });
  }
  for (const { channel, problem } of tests) {
    const result = problem === null ? `${monitor} has sent a sample` : `${monitor} cannot send: ${problem}`;
    io.stdout.write(`${printable(`${channel}: ${result}`)}\n`);
  }
  return tests.every(({ problem }) => problem === null) ? EXIT.ok : EXIT.degraded;
}
