// Generates the SQL that creates the group's role and grants its privileges.

import { createHash, createHmac, pbkdf2Sync, randomBytes } from 'node:crypto';
import * as z from 'zod/mini';
import { firstValue, identifier, literal, passwordOf, type Login, type Session } from '../sql/session.js';

/** Needed by `pg_rewind` and `ts check config`. */
const FUNCTIONS = [
  'pg_ls_dir(text, boolean, boolean)',
  'pg_stat_file(text, boolean)',
  'pg_read_binary_file(text)',
  'pg_read_binary_file(text, bigint, bigint, boolean)',
  'pg_hba_file_rules()',
];
/** Needed to resume a clone. They were renamed in version 15. */
const BACKUP_FUNCTIONS = {
  old: ['pg_start_backup(text, boolean, boolean)', 'pg_stop_backup(boolean, boolean)'],
  present: ['pg_backup_start(text, boolean)', 'pg_backup_stop(boolean)'],
};
/** Marks a role whose password the agent manages. */
const COMMENT = 'made by Quorate';

const schema = z.nullable(z.object({ is_ours: z.boolean(), has_privileges: z.boolean(), verifier: z.string() }));

/** The statements still needed to set up the role, which is not a superuser. */
export async function missingRole(session: Session, login: Login): Promise<readonly string[]> {
  const { user } = login;
  const password = await passwordOf(login);
  const isOld = Number(firstValue(await session.query('show server_version_num'))) < 150_000;
  const functions = [...FUNCTIONS, ...BACKUP_FUNCTIONS[isOld ? 'old' : 'present']];
  const privileges = functions.map((name) => `has_function_privilege(oid, '${name}', 'execute')`).join(' and ');
  const found = await session.json(
    `select json_build_object('verifier', coalesce(rolpassword, ''),
       'is_ours', coalesce(shobj_description(oid, 'pg_authid') = '${COMMENT}', false),
       'has_privileges', rolcanlogin and rolreplication and pg_has_role(oid, 'pg_monitor', 'usage') and ${privileges}
          and has_database_privilege(oid, 'postgres', 'connect') and to_regnamespace('quorate') is not null)
     from pg_authid where rolname = ${literal(user)}`,
    schema,
  );
  const role = identifier(user);
  const hasPassword = found !== null && (!found.is_ours || isVerifierOf(found.verifier, password));
  return [
    ...(found === null ? [`create role ${role}`, `comment on role ${role} is '${COMMENT}'`] : []),
    ...(hasPassword ? [] : [`alter role ${role} password '${verifierOf(password, randomBytes(16))}'`]),
    ...(found?.has_privileges === true ? [] : grantsFor(role, functions)),
  ];
}

/** Null if the agent keeps the role's password equal to the configured one. The session is the role's own. */
export async function whyRoleUnmanaged(session: Session, { user }: Login): Promise<string | null> {
  const sql = "select shobj_description(oid, 'pg_authid') from pg_roles where rolname = current_user";
  if (firstValue(await session.query(sql)) === COMMENT) return null;
  return `Quorate does not manage the password of the role ${user}. To let it, run on the master: comment on role ${identifier(user)} is '${COMMENT}'`;
}

function grantsFor(role: string, functions: readonly string[]): readonly string[] {
  return [
    `alter role ${role} login replication`,
    `grant pg_monitor to ${role}`,
    `grant connect on database postgres to ${role}`,
    `grant execute on function ${functions.join(', ')} to ${role}`,
    `create schema if not exists quorate authorization ${role}`,
  ];
}

const ITERATIONS = 4096;

/** A SCRAM verifier (RFC 5803). Computing it here keeps the password out of the statement log. */
function verifierOf(password: string, salt: Buffer): string {
  const salted = pbkdf2Sync(password.normalize('NFKC'), salt, ITERATIONS, 32, 'sha256');
  const keyOf = (name: string): Buffer => createHmac('sha256', salted).update(name).digest();
  const stored = createHash('sha256').update(keyOf('Client Key')).digest('base64');
  return `SCRAM-SHA-256$${ITERATIONS}:${salt.toString('base64')}$${stored}:${keyOf('Server Key').toString('base64')}`;
}

function isVerifierOf(verifier: string, password: string): boolean {
  const salt = /:([^$]+)\$/.exec(verifier)?.[1] ?? '';
  return verifier === verifierOf(password, Buffer.from(salt, 'base64'));
}
