import type { ServerId } from '../../../sentinel/index.js';
import { splitAddress } from '../../platform/endpoint/host-port.js';
import type { Path } from '../../config/file/path.js';
import type { Finding } from './finding.js';
import type { PlacedGroup, Preflight } from './placed-group.js';
import { mayEnd, missingIn } from './capabilities.js';
import { INSTALL_UNITS } from './rights-findings.js';

/** Problems of the group's servers on this host: their settings, and missing rights to end their processes. */
export async function serverFindings(preflight: Preflight, { group, path }: PlacedGroup): Promise<readonly Finding[]> {
  const { config, host } = preflight;
  const own = group.servers.flatMap((server, place) =>
    splitAddress(server).host === config.address ? [{ server, at: [...path, 'servers', place] }] : [],
  );
  const found = await Promise.all(
    own.map(async ({ server, at }) => {
      const advice = await host.adviseOn(server, group);
      const ofServer = advice.map((each): Finding => ({ path: at, ...each, isObstacle: false }));
      // An engine that acts only on its own host has its own means to kill the server.
      return [
        ...ofServer,
        ...(group.lease === null || group.actsFrom === 'own-host' ? [] : await endingFindings(preflight, server, at)),
      ];
    }),
  );
  return found.flat();
}

/** A server that hangs must be ended before its lease is over, or it wakes up as a second master. */
async function endingFindings({ config, host }: Preflight, server: ServerId, path: Path): Promise<readonly Finding[]> {
  const isObstacle = false;
  const answer = await host.findProcess(server);
  if (answer !== null) {
    const reason = answer.isAnswered
      ? (/^skipped (it runs as.*|its process.*)/.exec(answer.line)?.[1] ?? null)
      : answer.reason;
    if (reason === null) return [];
    const hint = 'name its user as User= and Group= under [Service] in systemctl edit quorate-process@';
    return [{ path, problem: `could not be killed if it hung: ${reason}`, hint, isObstacle }];
  }
  const monitor = await host.monitorBy(config.lockFile);
  if (monitor === null || missingIn(monitor.capabilities, ['CAP_KILL', 'CAP_SYS_PTRACE']).length === 0) return [];
  const found = await host.serverProcess(server);
  // In a container both often run as the same user, who needs no capability for that.
  if (found !== null && mayEnd(monitor, found)) return [];
  const problem = `could not be killed if it hung: the monitor here (process ${monitor.pid}) has no right to`;
  return [{ path, problem, hint: INSTALL_UNITS, isObstacle }];
}
