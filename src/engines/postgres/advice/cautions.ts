// Previews what replication does not carry over to a new master: unlogged tables, foreign slots and settings.

import type { ServerId } from '../../../../sentinel/index.js';
import { errorMessage } from '../../../platform/errors.js';
import type { Caution, MasterChange } from '../../contract/engine.js';
import { sendCommand, type AgentEndpoint } from '../agent-link/client.js';
import { FOREIGN_SLOTS } from '../host/hazards.js';
import { queryServer } from '../host/connect.js';
import { listOf, type Login } from '../sql/session.js';
import { differences, namesText, readSettings } from './differences.js';

/** How a monitor connects to its agent and to the servers. */
export interface Access extends AgentEndpoint {
  readonly login: Login;
}

const AGENT_TIMEOUT_MS = 3000;

/** Never rejects. */
export async function cautionsOf(access: Access, { from, to }: MasterChange): Promise<readonly Caution[]> {
  const [tables, others] = await Promise.all([ofTables(access), from === null ? [] : ofServers(access, from, to)]);
  return [...tables, ...others];
}

/** Delegated to the agent, because the group's role may not connect to the application's databases. */
async function ofTables(agent: AgentEndpoint): Promise<readonly Caution[]> {
  const response = await sendCommand(agent, { kind: 'unlogged' }, AGENT_TIMEOUT_MS);
  if (response.kind !== 'tables')
    return [
      {
        isLoss: true,
        text: 'Any unlogged tables would be emptied. To list them, run ts check config on a database host.',
      },
    ];
  return response.names.length === 0
    ? []
    : [{ isLoss: true, text: `These unlogged tables would be emptied: ${namesText(response.names)}.` }];
}

async function ofServers(access: Access, from: ServerId, to: ServerId): Promise<readonly Caution[]> {
  try {
    const [[slots, old], next] = await Promise.all([
      queryServer(access, from, (session) =>
        Promise.all([listOf(session, `${FOREIGN_SLOTS} order by 1`), readSettings(session)]),
      ),
      queryServer(access, to, readSettings),
    ]);
    const found = [
      [slots, `These replication slots would stay on ${from} and retain WAL until you drop them`],
      [differences(old, next), `These settings differ on ${to}`],
    ] as const;
    return found.flatMap(([names, text]) =>
      names.length === 0 ? [] : { isLoss: false, text: `${text}: ${namesText(names)}.` },
    );
  } catch (error) {
    return [{ isLoss: false, text: `Replication slots and settings could not be checked: ${errorMessage(error)}.` }];
  }
}
