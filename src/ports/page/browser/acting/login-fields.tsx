import type { Login } from './send-change.js';

/** Asks who the operator is, or says it. */
export function LoginFields({ login, onLogout }: { login: Login | null; onLogout: () => void }) {
  if (login !== null) {
    return (
      <p>
        You act as {login.user}.{' '}
        <button type="button" onClick={onLogout}>
          Log out
        </button>
      </p>
    );
  }
  return (
    <fieldset>
      <label>
        Your name, for the log <input name="user" required maxLength={40} autocomplete="username" />
      </label>
      <label>
        Secret of the monitors <input name="secret" type="password" autocomplete="off" />
      </label>
      <p class="faint">
        A line of <code>secret_file</code>. This page keeps it until you close it, and never sends it. Leave it empty if
        the monitors have no secret; then only a browser on the host of the monitor may act.
      </p>
    </fieldset>
  );
}
