// Checks the PostgreSQL setup of a host, and lists the changes that the agent will make.

import { dirname } from 'node:path';
import { statSync } from 'node:fs';
import type { ServerId } from '../../../../sentinel/index.js';
import type { Resolving } from '../../../platform/endpoint/resolver.js';
import { AppError, errorMessage } from '../../../platform/errors.js';
import { within, type Timers } from '../../../platform/timers.js';
import { isExecutable } from '../../../platform/processes/executable.js';
import { asUser } from '../../../platform/users.js';
import type { Advice, GroupNote } from '../../contract/engine.js';
import { isAdopted } from '../agent/rejoin/copy-data.js';
import { contentOf, isDiskFull, readPidFile, systemIdOf } from '../host/data-directory.js';
import { openLocal, using, systemIdsOf } from '../host/connect.js';
import { isSystemDirectory, isWritableBy, moveAdvice, ownerOf, type Owner } from '../host/owner.js';
import { programOf, siteOf, slotOf, type Site } from '../host/site.js';
import type { PostgresGroup } from '../host/keys.js';
import { risksOf } from './risks.js';
import { hasRules, rulesOf } from '../host/hba.js';
import { missingRole } from '../host/role.js';
import { hasUnmanagedStandbys, leftoverRecoveryTargets, missingSettings } from '../host/required-settings.js';
import { readerOf } from '../sql/facts.js';
import { firstValue, type Session } from '../sql/session.js';

export interface AdviceRequest extends Resolving {
  readonly settings: PostgresGroup;
  readonly server: ServerId;
  readonly timeoutMs: number;
  readonly timers: Timers;
}

/** Allows for queries to the other servers and to every local database. */
const MIN_TIMEOUT_MS = 15_000;

/** Read-only. Returns nothing unless it runs as root or as the data directory's owner. */
export async function adviseOn({
  settings: group,
  server,
  timeoutMs,
  timers,
  resolver,
}: AdviceRequest): Promise<readonly Advice[]> {
  const { postgres } = group.engineKeys;
  if (postgres === undefined) return [];
  try {
    const owner = ownerOf(postgres);
    if (![0, owner.uid].includes(process.geteuid?.() ?? 0)) return [];
    const site = {
      ...siteOf(group, postgres, { server, owner: owner.name, timers, resolver }),
      asOwner: (run: () => void) => asUser(owner, run),
    };
    const onTimeout = (): readonly Advice[] => [{ problem: 'does not respond', hint: 'see its log' }];
    const work = ofDatabase(site, group);
    return [
      ...ofFiles(site, owner),
      ...(await within({ timers, timeoutMs: Math.max(timeoutMs, MIN_TIMEOUT_MS), work, onTimeout })),
    ];
  } catch (error) {
    return [
      {
        problem: `cannot be checked: ${errorMessage(error)}`,
        hint:
          error instanceof AppError
            ? error.hint
            : 'it must be running, and pg_hba.conf must contain: local all postgres peer',
      },
    ];
  }
}

const PROGRAMS = ['postgres', 'initdb', 'pg_ctl', 'pg_basebackup', 'pg_rewind', 'pg_controldata', 'pg_waldump'];

function ofFiles(site: Site, user: Owner): readonly Advice[] {
  const { dataDir, owner, settings } = site;
  const missing = PROGRAMS.filter((name) => !isExecutable(programOf(site, name)));
  const parent = statSync(dirname(dataDir));
  const isMounted = statSync(dataDir, { throwIfNoEntry: false })?.dev !== parent.dev;
  return [
    ...(missing.length === 0
      ? []
      : [{ problem: `is missing ${missing.join(', ')} in ${settings.bin_dir}`, hint: 'fix postgres.bin_dir' }]),
    ...(isWritableBy(parent, user)
      ? []
      : [
          {
            problem: `cannot create its work directory next to ${dataDir}`,
            hint: isSystemDirectory(dirname(dataDir))
              ? moveAdvice(dataDir, owner)
              : `chown ${owner} ${dirname(dataDir)}`,
          },
        ]),
    ...(isMounted
      ? [
          {
            problem: `cannot be cloned, because ${dataDir} is a mount point`,
            hint: 'move the data to a subdirectory',
          },
        ]
      : []),
  ];
}

async function ofDatabase(site: Site, { servers = [], voters = [] }: PostgresGroup): Promise<readonly Advice[]> {
  const { dataDir } = site;
  const empty = `if you do not need it, stop the server and empty ${dataDir} to have it cloned`;
  if (contentOf(site) === 'nothing')
    return [{ problem: `will be cloned from the master, because ${dataDir} is empty`, hint: '', isPlanned: true }];
  if (contentOf(site) === 'other')
    return [{ problem: `cannot be cloned: ${dataDir} is not empty, but contains no database`, hint: 'empty it' }];
  const others = await systemIdsOf(site, servers);
  const peers = [...others].filter(([, systemId]) => systemId === systemIdOf(site)).map(([server]) => server);
  if (peers.length === 0 && others.size > 0)
    return [{ problem: `belongs to a different cluster than ${[...others.keys()].join(' and ')}`, hint: empty }];
  if (readPidFile(site) === null) return [{ problem: 'is not running', hint: `start it; or, ${empty}` }];
  // A server with a full disk may reject connections.
  if (isDiskFull(site)) return [{ problem: 'is low on disk space', hint: `free space for ${dataDir}` }];
  return using(openLocal(site), async (session) => {
    const [local] = await session.query(
      'select pg_is_in_recovery() or exists (select from pg_stat_replication) as is_known',
    );
    const isLeftAlone = peers.length === 0 && servers[0] !== site.server && local?.['is_known'] === 'f';
    if (isLeftAlone && !isAdopted(site))
      return [
        {
          problem: 'has an independent database, which will not be modified',
          hint: `if that is the group's data, list this server first; ${empty}`,
        },
      ];
    return [...(await planOf(site, session, { servers, voters })), ...(await risksOf(site, session, peers))];
  });
}

/** The changes that the agent will make to a running server. */
async function planOf(
  site: Site,
  session: Session,
  { servers, voters }: Omit<GroupNote, 'master'>,
): Promise<readonly Advice[]> {
  const facts = await readerOf(session).facts();
  const hbaFile = firstValue(await session.query('show hba_file')) ?? '';
  const rules = rulesOf(site, [...servers, ...voters]);
  const isMissing = (server: ServerId): boolean =>
    server !== site.server && !facts.slots.some(({ name }) => name === slotOf(server));
  const slots = servers.filter(isMissing).map(slotOf);
  const isRoleMissing = !facts.is_standby && (await missingRole(session, site.login)).length > 0;
  const problems = [
    ...(isRoleMissing
      ? [
          `will get the role ${site.login.user}, with REPLICATION, pg_monitor, the functions that pg_rewind needs, and the schema quorate in the database postgres`,
        ]
      : []),
    ...(hasRules(hbaFile, rules)
      ? []
      : [
          `will get these lines at the top of ${hbaFile}: ${rules.filter((rule) => !rule.startsWith('#')).join(' | ')}`,
        ]),
    ...(slots.length === 0 ? [] : [`will get the replication slots ${slots.join(', ')}`]),
  ];
  const restart = site.settings.allow_restart
    ? 'it will be restarted, unless it already replicates; then run ts restart'
    : 'restart it afterwards, or set postgres.allow_restart';
  const missing = await missingSettings(site, session, {
    hosts: Math.max(servers.length, voters.length),
    hasUnmanagedStandbys: await hasUnmanagedStandbys(session, servers),
  });
  const settings = [...missing, ...(await leftoverRecoveryTargets(site, session))].map(
    ({ name, value, why, needsRestart }) => ({
      problem: `will get ${name} = ${value || "''"} (${why})`,
      hint: needsRestart ? restart : '',
    }),
  );
  const changes = [...problems.map((problem) => ({ problem, hint: '' })), ...settings];
  return changes.map((change) => ({ ...change, isPlanned: true }));
}
