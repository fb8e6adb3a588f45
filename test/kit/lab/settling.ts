// Decides whether a Redis lab has settled, under quorated or redis-sentinel.

import type { GroupDocument } from '../../../src/api/group.js';
import { sentinelObstacle } from '../../../tools/bench/redis-sentinel.js';
import { getDocument } from './hosts/host-sockets.js';
import type { LabHost } from './hosts/lab-host.js';
import { LAB_GROUP, type MonitorProgram } from './hosts/monitor-program.js';

/** Null if the running monitors vote, and agree that the group is healthy; otherwise the reason. */
export async function obstacleOf(hosts: readonly LabHost[], program: MonitorProgram): Promise<string | null> {
  const running = hosts.filter(({ monitor }) => monitor.isAlive());
  try {
    return await (program.name === 'quorate' ? quorateObstacle(running) : firstSentinelObstacle(running));
  } catch (error) {
    return String(error);
  }
}

export async function documentOf(host: LabHost): Promise<GroupDocument> {
  return (await getDocument(host.socket('http'), `/api/v1/groups/${LAB_GROUP}`)) as GroupDocument;
}

async function quorateObstacle(hosts: readonly LabHost[]): Promise<string | null> {
  const documents = await Promise.all(hosts.map(documentOf));
  const [first] = documents;
  const different = documents.find(({ master, epoch }) => master !== first?.master || epoch !== first.epoch);
  if (different !== undefined) return `monitors name ${first?.master} and ${different.master}`;
  // Clients may be given a new master slightly later than the group document shows it.
  const advertised = await Promise.all(hosts.map(advertisedMaster));
  const late = advertised.find((address) => address !== first?.master);
  if (late !== undefined) return `clients are sent to ${late}, the master is ${first?.master}`;
  const unhealthy = documents.find(({ state }) => state !== 'ok');
  if (unhealthy === undefined)
    return documents.some(({ lease }) => lease.abstains_ms > 0) ? 'a monitor abstains' : null;
  const statuses = unhealthy.servers.map(({ host, status }) => `${host} ${status.text}`);
  return [
    `${unhealthy.responder.monitor} says ${unhealthy.state}`,
    ...statuses,
    ...unhealthy.notes.map(({ text }) => text),
  ].join('; ');
}

/** The host to which a monitor sends clients. */
async function advertisedMaster(host: LabHost): Promise<string> {
  const answer = await host.ask('resp', 'SENTINEL', 'GET-MASTER-ADDR-BY-NAME', LAB_GROUP);
  return Array.isArray(answer) ? String(answer[0]) : '';
}

async function firstSentinelObstacle(hosts: readonly LabHost[]): Promise<string | null> {
  const reasons = await Promise.all(
    hosts.map((host) =>
      sentinelObstacle(
        { address: host.address, ask: (...command) => host.ask('resp', ...command) },
        LAB_GROUP,
        hosts.length - 1,
      ),
    ),
  );
  return reasons.find((reason) => reason !== null) ?? null;
}
