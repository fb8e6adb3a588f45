import { AppError, EXIT } from '../../../platform/errors.js';
import { askEveryMonitor } from '../../client/every-monitor.js';
import type { Io } from '../../terminal/io.js';
import { findDivergence } from './lost-histories.js';
import type { GroupOptions } from '../../client/options.js';
import { groupPath } from '../../client/questions.js';
import { doneDocumentSchema } from '../../../api/change.js';

/** `ts lost drop`: removes a kept history before it expires. */
export async function lostDrop(io: Io, id: string, options: GroupOptions): Promise<number> {
  const { monitor } = await findDivergence(io, options, id);
  const said = await askEveryMonitor(io, options, async (client, group) => {
    if (client.monitor.host !== monitor) return null;
    const path = `${groupPath(group)}/lost/${encodeURIComponent(id)}/drop`;
    return client.change('POST', path, { body: {}, read: doneDocumentSchema });
  });
  for (const { answer } of said) {
    if (answer instanceof AppError) throw answer;
    if (answer !== null) io.stdout.write(`${answer.text}\n`);
  }
  return EXIT.ok;
}
