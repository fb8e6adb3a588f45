import type { GroupDocument } from '../../../src/api/group.js';
import { sentinelLack } from '../../../tools/bench/redis-sentinel.js';
import { getDocument } from './hosts/host-sockets.js';
import type { LabHost } from './hosts/lab-host.js';
import { LAB_GROUP, type MonitorProgram } from './hosts/monitor-program.js';

/** Why the running monitors do not agree yet that the group is well; null when they agree. */
export async function obstacleOf(hosts: readonly LabHost[], program: MonitorProgram): Promise<string | null> {
  const running = hosts.filter(({ monitor }) => monitor.isAlive());
  try {
    return await (program.name === 'quorate' ? quorateObstacle(running) : sentinelObstacle(running));
  } catch (error) {
    return String(error);
  }
}

/** The group as a monitor of Quorate shows it. */
export async function documentOf(host: LabHost): Promise<GroupDocument> {
  return (await getDocument(host.socket('http'), `/api/v1/groups/${LAB_GROUP}`)) as GroupDocument;
}

async function quorateObstacle(hosts: readonly LabHost[]): Promise<string | null> {
  const documents = await Promise.all(hosts.map(documentOf));
  const [first] = documents;
  const different = documents.find(({ master, epoch }) => master !== first?.master || epoch !== first.epoch);
  if (different !== undefined) return `monitors name ${first?.master} and ${different.master}`;
  // Clients may hear of a new master a little later than the table.
  const told = await Promise.all(hosts.map(toldMaster));
  const late = told.find((address) => address !== first?.master);
  if (late !== undefined) return `clients are told ${late}, the master is ${first?.master}`;
  const ill = documents.find(({ state }) => state !== 'ok');
  if (ill === undefined) return null;
  const statuses = ill.servers.map(({ host, status }) => `${host} ${status.text}`);
  return [`${ill.responder.monitor} says ${ill.state}`, ...statuses, ...ill.notes.map(({ text }) => text)].join('; ');
}

/** The host to which a monitor sends clients. */
async function toldMaster(host: LabHost): Promise<string> {
  const answer = await host.ask('resp', 'SENTINEL', 'GET-MASTER-ADDR-BY-NAME', LAB_GROUP);
  return Array.isArray(answer) ? String(answer[0]) : '';
}

async function sentinelObstacle(hosts: readonly LabHost[]): Promise<string | null> {
  const lacks = await Promise.all(
    hosts.map((host) =>
      sentinelLack(
        { address: host.address, ask: (...command) => host.ask('resp', ...command) },
        LAB_GROUP,
        hosts.length - 1,
      ),
    ),
  );
  return lacks.find((lack) => lack !== null) ?? null;
}
