// Switches over every master on this host. The systemd units run this at shutdown.

import { AppError, EXIT } from '../../../platform/errors.js';
import { printable } from '../../../platform/values/printable.js';
import { askMonitors, listMonitors, type ChangeOptions } from '../../client/session.js';
import { askFailover, askFailoverPreview, askGroups } from '../../client/questions.js';
import { checkHost } from './drain.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';

/**
 * `ts switchover --local`: moves every master that is on this host, as before a shutdown. Unlike `ts drain` it
 * leaves no mark, and does not ask whether the groups can do without the host. One refusal does not stop the other moves.
 * @returns exit code 1 if a move was refused
 */
export async function stepDown(io: Io, options: ChangeOptions): Promise<number> {
  const ask = options.dryRun === true ? askFailoverPreview : askFailover;
  const progress = options.json === true ? io.stderr : io.stdout;
  // Only the first monitor is this host's own. Another one would move the masters of its host.
  const monitor = (await listMonitors(io, options)).slice(0, 1);
  return askMonitors(io, { ...options, monitor }, async (client) => {
    const host = await checkHost(client);
    const leading = host.groups.filter(({ leads }) => leads).map(({ group }) => group);
    // The master of a watched group does not need its monitor. Only a led one has a lease.
    const all = await askGroups(client, options.group);
    const groups = all.filter(({ group, lease }) => leading.includes(group) && lease.is_on);
    if (groups.length === 0) progress.write(`No master is beside ${host.monitor}.\n`);
    const moves = groups.map(async ({ group, notes }) => {
      try {
        const isPaused = notes.some(({ kind }) => kind === 'paused');
        const text = isPaused
          ? 'Failovers are paused, so the master stays.'
          : await ask(client, group, { planned: true });
        progress.write(`${printable(`${group}: ${text}`)}\n`);
        return { group, done: !isPaused && options.dryRun !== true, text, error: null };
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        io.stderr.write(`${printable(`${group}: the master stays: ${error.message}`)} [${error.code}]\n`);
        return { group, done: false, text: error.message, error: error.code };
      }
    });
    const results = await Promise.all(moves);
    if (options.json === true) io.stdout.write(renderJson({ groups: results }));
    return results.every(({ error }) => error === null) ? EXIT.ok : EXIT.failed;
  });
}
