// The login: its fields, and the page that replaces all others while the monitor refuses to be read.

import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import type { Login } from './request.js';

type LoginState = readonly [login: Login | null, setLogin: (login: Login | null) => void];

/** Holds the login until the page is closed or reloaded. */
export const LoginContext = createContext<LoginState>([null, () => undefined]);

export function LoginPage({ refusal }: { refusal: string }) {
  const [login, setLogin] = useContext(LoginContext);
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    setLogin(loginIn(new FormData(event.currentTarget as HTMLFormElement)));
  };
  return (
    <main>
      <form class="card" onSubmit={submit}>
        <h2>This cluster requires a login</h2>
        {isSecureContext ? (
          <>
            <LoginFields />
            <p role="status">{login !== null && refusal !== '' && `Failed: ${refusal}`}</p>
            <button class="primary">Log in</button>
          </>
        ) : (
          <LoginRefused />
        )}
      </form>
    </main>
  );
}

/**
 * Anyone on the network can modify a page that is served over plain HTTP, so it does not ask for credentials. Browsers
 * treat only HTTPS and loopback addresses as secure.
 */
export function LoginFields() {
  return (
    <fieldset>
      <label>
        Your name (for the audit log) <input name="user" required maxLength={40} autocomplete="username" />
      </label>
      {isSecureContext ? (
        <>
          <label>
            Access key <input name="secret" type="password" autocomplete="off" />
          </label>
          <p class="muted">
            A key from your administrator, or the cluster secret. It is never transmitted, and is forgotten when you
            close this page. Leave it empty if the monitors have no secret; actions are then allowed only from the host
            that runs this monitor.
          </p>
        </>
      ) : (
        <LoginRefused />
      )}
    </fieldset>
  );
}

function LoginRefused() {
  return (
    <p>
      You cannot log in over plain HTTP. Enable TLS on the monitors, or open this page as <code>localhost</code> through
      an SSH tunnel.
    </p>
  );
}

export function loginIn(form: FormData): Login {
  return { user: textOf(form, 'user'), secret: textOf(form, 'secret') };
}

export function textOf(form: FormData, name: string): string {
  const value = form.get(name);
  return typeof value === 'string' ? value.trim() : '';
}
