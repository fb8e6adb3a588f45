// `ts join`: prepares this host, starts its monitor, and adds it to the cluster and to each group. Every part can be
// repeated.

import type { HostFile } from '../../../config/load.js';
import { AppError } from '../../../platform/errors.js';
import { parseMonitorAddress } from '../../client/monitor-address.js';
import type { Io } from '../../terminal/io.js';
import { Host } from './host.js';
import { Inviter } from './inviter.js';
import { planJoin, type JoinOptions } from './join-plan.js';
import { addMembers, awaitMember, completeMember, memberFile, type Run } from './member.js';
import { addressTowards } from './network.js';
import { lookAt } from './other-hosts.js';
import { withPatroni } from './patroni.js';
import { Progress } from './progress.js';
import { continueTakeover, joinTakeover, resumed, sentinelAddress } from './takeover.js';
import { askForToken } from './token.js';

export async function join(io: Io, given: JoinOptions, address: string): Promise<number> {
  const options = withPatroni(given);
  const monitor = parseMonitorAddress(address);
  const host = new Host(io, options, 'join');
  const run = { io, host, progress: new Progress(io, options) };
  if (host.own?.config.peers.length === 0)
    throw new AppError('E_USAGE', 'this host has created the cluster', { hint: 'Run the command on another host.' });
  if (host.own?.config.address === monitor.host) {
    throw new AppError('E_USAGE', `${monitor.host} is the address of this host`, {
      hint: 'Run the command on the new host, with the address of the host that issued the token.',
    });
  }
  if (host.own !== null) await lookAt(run, [monitor]);
  const begun = resumed(host);
  if (begun !== null) return continueTakeover(run, begun);
  const member = await memberFile(run);
  if (member !== null)
    return (await completeMember(run, member)) ? finishJoin(run, member) : run.progress.finishDryRun();
  const token = await askForToken(io, options.tokenFile);
  const self =
    host.own?.config.address ??
    (await sentinelAddress(options)) ??
    (await addressTowards(monitor.host, options.address));
  return joinWith(run, options, new Inviter(io, monitor, token, self));
}

/** Joins the cluster whose invitation `inviter` serves. Returns the exit code. */
export async function joinWith(run: Run, options: JoinOptions, inviter: Inviter): Promise<number> {
  const replaced = run.host.own === null ? await joinTakeover(run, options, inviter) : null;
  if (replaced !== null) return replaced;
  const { file, ...plan } = await planJoin(run.host, options, inviter);
  if (!(await run.progress.apply(`To join the cluster as ${inviter.self}, this will:`, plan, file)))
    return run.progress.finishDryRun();
  await addMembers(run, file);
  await inviter.finish();
  return finishJoin(run, file);
}

async function finishJoin(run: Run, file: HostFile): Promise<number> {
  const { hosts, lines } = await awaitMember(run, file);
  return run.progress.finish(lines.join('\n'), { hosts });
}
