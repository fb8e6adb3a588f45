// Makes the local PostgreSQL server use the files that root issues, and has it read them again. They are named in
// postgresql.auto.conf, which every clone and every rewound server gets from the master.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { restore, stepsAs, type Step } from '../../../platform/files/steps.js';
import { asUser } from '../../../platform/users.js';
import { isIssued, refusal, type IssuedFiles, type MasterPreparation } from '../../contract/setup.js';
import { setOffline } from '../agent/server/files.js';
import type { Owner } from '../host/owner.js';
import { firstValue, type Session } from '../sql/session.js';
import { isRunning } from './hand-over.js';
import { runProgram, type Installation } from './installations.js';
import { placeOf, withSession, type Local } from './local.js';
import { rehearseStart } from './rehearsal.js';

type TlsPlan = Pick<MasterPreparation, 'steps' | 'groupKeys' | 'keyOwner'> & { readonly checks: readonly string[] };

/** Throws AppError E_SETUP. */
export async function planTls(local: Local, session: Session, issued: IssuedFiles | undefined): Promise<TlsPlan> {
  if (issued === undefined) return { steps: [], checks: [] };
  const { title, owner } = local;
  const own = await ownCertificate(session, issued);
  if (own !== null) {
    const check = `Check: ${title} keeps its own certificate ${own}, which Quorate does not renew. Replication and the monitors use TLS, but do not verify it; see docs/guides/tls.md#your-own-certificates`;
    return { steps: [], groupKeys: { 'tls.verify': false }, checks: [check] };
  }
  if (firstValue(await session.query("select current_setting('ssl_library')")) === '') {
    throw refusal(
      `${title} was built without TLS`,
      "Install a build that has it, such as Debian's, restart the server, and repeat the command.",
    );
  }
  const check = `Check: ${title} still accepts clients without TLS wherever pg_hba.conf says host rather than hostssl`;
  return { steps: [settingsStep(local, issued)], checks: [check], keyOwner: owner };
}

/** For a server that joins a group whose certificates are issued. Throws AppError E_SETUP. */
export async function requireNoOwnTls({ title }: Local, session: Session, issued: IssuedFiles): Promise<void> {
  if ((await ownCertificate(session, issued)) === null) return;
  throw refusal(
    `${await placeOf(session, 'ssl_cert_file')}: ${title} has its own certificate, but the group trusts only the cluster's authority`,
    'Set ssl = off, reload the server, and repeat the command.',
  );
}

/** Debian's package gives every server the self-signed snakeoil certificate, which no client verifies. */
async function ownCertificate(session: Session, issued: IssuedFiles): Promise<string | null> {
  const file = firstValue(await session.query(CERTIFICATE_FILE));
  return file === null || file.includes('snakeoil') || isIssued(file, issued) ? null : file;
}

const CERTIFICATE_FILE = "select current_setting('ssl_cert_file') where current_setting('ssl')::bool";

/** A reload only logs a file that the server cannot use, so the next start is rehearsed first. */
function settingsStep(local: Local, { certFile, keyFile }: IssuedFiles): Step {
  const { dataDir, owner, title } = local;
  const file = join(dataDir, 'postgresql.auto.conf');
  const before = asUser(owner, () => readFileSync(file));
  const text = `set ssl = on in ${title}, with ${certFile}`;
  const values = { ssl: 'on', ssl_cert_file: certFile, ssl_key_file: keyFile };
  const [edit] = stepsAs(owner, () => [
    { text, apply: () => setOffline(local, values), undo: () => restore(file, before) },
  ]);
  return {
    text,
    apply: async () => {
      await edit?.apply();
      await withSession(local, (session) => rehearseStart(local, session, []));
      await signalReload(local, owner);
    },
    undo: async () => {
      await edit?.undo();
      if (isRunning(local)) await signalReload(local, owner);
    },
  };
}

/** As the owner, who could name any process in postmaster.pid. */
export async function signalReload({ binDir, dataDir }: Installation, owner: Owner): Promise<void> {
  await runProgram([join(binDir, 'pg_ctl'), 'reload', '--pgdata', dataDir], owner);
}
