import type { ServerId } from '../../../../sentinel/index.js';
import type { Advice, GroupNote } from '../../contract/engine.js';
import { hasRules, rulesOf } from '../host/hba.js';
import { missingRole } from '../host/role.js';
import { slotOf, type Site } from '../host/site.js';
import { leftRecoveryTargets, missingSettings } from '../host/wanted-settings.js';
import { readerOf } from '../sql/facts.js';
import { firstValue, type Session } from '../sql/session.js';

/** What the agent will change on a server that runs. */
export async function planOf(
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
  const lacksRole = !facts.is_standby && (await missingRole(session, site.login)).length > 0;
  const problems = [
    ...(lacksRole
      ? [
          `will get the role ${site.login.user}, with REPLICATION, pg_monitor, the functions of pg_rewind and the schema quorate in the database postgres`,
        ]
      : []),
    ...(hasRules(hbaFile, rules)
      ? []
      : [`will get these first lines in ${hbaFile}: ${rules.filter((rule) => !rule.startsWith('#')).join(' | ')}`]),
    ...(slots.length === 0 ? [] : [`will get the replication slots ${slots.join(', ')}`]),
  ];
  const restart = site.settings.allow_restart
    ? 'it is restarted for that, unless Quorate already leads it as the master'
    : 'restart it afterwards, or set postgres.allow_restart';
  const missing = await missingSettings(site, session, Math.max(servers.length, voters.length));
  const settings = [...missing, ...(await leftRecoveryTargets(site, session))].map(
    ({ name, value, why, needsRestart }) => ({
      problem: `will get ${name} = ${value || "''"} (${why})`,
      hint: needsRestart ? restart : '',
    }),
  );
  const changes = [...problems.map((problem) => ({ problem, hint: '' })), ...settings];
  return changes.map((change) => ({ ...change, isPlanned: true }));
}
