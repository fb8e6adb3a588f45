// The monitor's part in rotating the role's password. It only checks: the agent of the primary sets the password that
// its host prefers, and the standbys receive it with the WAL.

import type { ActionResult, ServerId } from '../../../sentinel/index.js';
import { errorMessage } from '../../platform/errors.js';
import type { PasswordChange } from '../contract/engine.js';
import { queryServer } from './host/connect.js';
import { whyRoleUnmanaged } from './host/role.js';
import type { Site } from './host/site.js';

export async function changePassword(
  { login, timers }: Pick<Site, 'login' | 'timers'>,
  server: ServerId,
  { step, next }: PasswordChange,
): Promise<ActionResult> {
  if (step !== 'check' && step !== 'verify') return { isDone: true, position: null };
  const access = { timers, login: step === 'verify' ? { ...login, password: next } : login };
  try {
    const why = await queryServer(access, server, (session) => whyRoleUnmanaged(session, login));
    return why === null ? { isDone: true, position: null } : { isDone: false, reason: why, isForbidden: true };
  } catch (error) {
    const what = step === 'verify' ? 'does not accept the new password yet' : 'refuses a login';
    return { isDone: false, reason: `${server} ${what} (${errorMessage(error)})` };
  }
}
