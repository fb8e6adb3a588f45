// Previews what replication does not carry over to a new master: unlogged tables, slots, unarchived WAL and settings.

import type { ServerId } from '../../../../sentinel/index.js';
import { errorMessage } from '../../../platform/errors.js';
import type { Caution, MasterChange } from '../../contract/engine.js';
import { sendCommand, type AgentEndpoint } from '../agent-link/client.js';
import { queryServer } from '../host/connect.js';
import { SLOT_PREFIX } from '../host/site.js';
import { oldestWalOf, readerOf, type Slot } from '../sql/facts.js';
import { listOf, type Login, type Session } from '../sql/session.js';
import { offsetOf, segmentName } from '../sql/timeline.js';
import { differences, namesText, readSettings } from '../sql/differences.js';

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
    const [old, next] = await Promise.all([queryServer(access, from, inspect), queryServer(access, to, inspect)]);
    const isRetained = (segment: string): boolean => segment.slice(8) >= next.oldestWal;
    const isCopied = ({ name, restart }: Slot): boolean =>
      next.slots.some((slot) => slot.name === name) &&
      (restart === null || isRetained(segmentName(0, offsetOf(restart), old.segmentBytes)));
    const uncopied = old.slots.filter((slot) => !isCopied(slot)).map(({ name }) => name);
    const found = [
      [
        uncopied,
        'The new master has no usable copy of these replication slots, so their consumers could miss changes',
        true,
      ],
      [
        old.unarchived.filter((segment) => !isRetained(segment)),
        `${to} lacks WAL that is not archived yet, which would leave a gap from`,
        true,
      ],
      [differences(old.settings, next.settings), `These settings differ on ${to}`, false],
    ] as const;
    return found.flatMap(([names, text, isLoss]) =>
      names.length === 0 ? [] : { isLoss, text: `${text}: ${namesText(names)}.` },
    );
  } catch (error) {
    return [{ isLoss: true, text: `Replication slots and settings could not be checked: ${errorMessage(error)}.` }];
  }
}

const FIRST_UNARCHIVED = `select left(name, 24) collate "C" from pg_ls_archive_statusdir()
  where name ~ '^[0-9A-F]{24}[.]ready$' and current_setting('archive_mode') = 'on' order by 1 limit 1`;

async function inspect(session: Session) {
  const { slots, segment_bytes: segmentBytes } = await readerOf(session).facts();
  return {
    slots: slots.filter(({ name, status }) => !name.startsWith(SLOT_PREFIX) && status !== 'lost'),
    segmentBytes,
    oldestWal: await oldestWalOf(session),
    unarchived: await listOf(session, FIRST_UNARCHIVED),
    settings: await readSettings(session),
  };
}
