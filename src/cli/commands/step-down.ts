// Switches over every master on this host. The systemd units run this at shutdown.

import { AppError, EXIT } from '../../platform/errors.js';
import { printable } from '../../platform/values/printable.js';
import { withMonitor, findLocalMonitor, type ChangeOptions } from '../client/session.js';
import { requestFailover, previewFailover, fetchGroups, fetchHost } from '../client/requests.js';
import { mapInParallel } from '../../platform/parallel.js';
import type { Io } from '../terminal/io.js';
import { renderJson } from '../terminal/json-output.js';

const PARALLEL = 16;

/**
 * Unlike `ts drain`, this neither marks the host nor checks that the groups can tolerate its loss. A refused switchover
 * results in exit code 1 but does not stop the others. Nothing is confirmed: a failover would lose the same, and more.
 */
export async function stepDown(io: Io, options: ChangeOptions): Promise<number> {
  const request = options.dryRun === true ? previewFailover : requestFailover;
  const progress = options.json === true ? io.stderr : io.stdout;
  // Falling back to another monitor would switch over the wrong host's masters.
  const monitor = [await findLocalMonitor(io, options)];
  return withMonitor(io, { ...options, monitor, isBulk: true }, async (client) => {
    const host = await fetchHost(client);
    const leading = host.groups.filter(({ needs_drain }) => needs_drain).map(({ group }) => group);
    // Only led groups have leases; the master of a watched group does not depend on its monitor.
    const all = await fetchGroups(client, options.group);
    const groups = all.filter(({ group, lease }) => leading.includes(group) && lease.is_enabled);
    if (groups.length === 0) progress.write(`No master is on the host of ${host.monitor}.\n`);
    const results = await mapInParallel(groups, PARALLEL, async ({ group, notes }) => {
      try {
        const isPaused = notes.some(({ kind }) => kind === 'paused');
        const text = isPaused
          ? 'Skipped because failovers are paused.'
          : await request(client, group, { planned: true, yes: true });
        progress.write(`${printable(`${group}: ${text}`)}\n`);
        return { group, done: !isPaused && options.dryRun !== true, text, error: null };
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        io.stderr.write(`${printable(`${group}: switchover failed: ${error.message}`)} [${error.code}]\n`);
        return { group, done: false, text: error.message, error: error.code };
      }
    });
    if (options.json === true) io.stdout.write(renderJson({ groups: results }));
    return results.every(({ error }) => error === null) ? EXIT.ok : EXIT.failed;
  });
}
