// Keeps the passfile current, with which a standby, `pg_basebackup` and `pg_rewind` log in. They try only one password,
// so during a rotation the agent finds out which one the master accepts.

import type { ServerId } from '../../../../sentinel/index.js';
import type { Log } from '../../../platform/log.js';
import { pause } from '../../../platform/timers.js';
import { queryServer } from '../host/connect.js';
import type { Site } from '../host/site.js';
import { passwordsOf } from '../sql/session.js';
import { writeLogin } from './server/files.js';

/** The server that the local one copies from. */
export interface Upstream {
  readonly server: ServerId;
  readonly isStreaming: boolean;
}

const PERIOD_MS = 1000;
/** A rotation may be left unfinished for days, so a standby that streams tests its password less often. */
const QUIET_PERIOD_MS = 10_000;

export async function keepPassfileCurrent(site: Site, upstreamOf: () => Upstream | null, log: Log): Promise<never> {
  let accepted = { password: '', atMs: 0 };
  for (;;) {
    await pause(site.timers, PERIOD_MS);
    const [passwords, upstream] = [await passwordsOf(site.login), upstreamOf()];
    const [preferred = ''] = passwords;
    const isQuiet = accepted.password === preferred && site.timers.nowMs() - accepted.atMs < QUIET_PERIOD_MS;
    if (passwords.length < 2 || upstream === null) accepted = { password: preferred, atMs: 0 };
    else if (!isQuiet || !upstream.isStreaming)
      accepted = { password: (await firstAccepted(site, upstream, passwords)) ?? preferred, atMs: site.timers.nowMs() };
    await writeLogin(site, accepted.password).catch((err: unknown) => log.warn({ err }, 'cannot update the passfile'));
  }
}

async function firstAccepted(site: Site, { server }: Upstream, passwords: readonly string[]): Promise<string | null> {
  for (const password of passwords) {
    const loggedIn = queryServer({ ...site, login: { ...site.login, password } }, server, ({ ready }) => ready);
    if (await loggedIn.then(() => true).catch(() => false)) return password;
  }
  return null;
}
