// The confirmation dialog for an action: previews its effect, asks for credentials, and shows the result.

import { useContext, useEffect, useState } from 'preact/hooks';
import type { DoneDocument } from '../../../api/change.js';
import type { FactDocument } from '../../../api/fact.js';
import { LoginContext, LoginFields, loginIn, textOf } from './login.js';
import { readDocument, sendChange, type Outcome, type Login } from './request.js';
import { Icon } from './banner.js';
import type { Summary } from './summary.js';
import type { Action } from './actions.js';

export function ActionDialog({ action, onClose }: { action: Action; onClose: () => void }) {
  const [login, setLogin] = useContext(LoginContext);
  const [isPending, setPending] = useState(false);
  const [outcome, setOutcome] = useState<Outcome<DoneDocument> | null>(null);
  const yes = outcome?.isDone === false ? outcome.yes : undefined;
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    const entered = login ?? loginIn(form);
    const body = action.needsReason ? { ...action.body, reason: textOf(form, 'reason') } : { ...action.body, yes };
    setPending(true);
    const result = await sendChange({ ...action, body }, entered);
    setPending(false);
    setOutcome(result);
    if (result.isDone || result.code !== 'E_UNAUTHORIZED') setLogin(entered);
  };
  return (
    <dialog ref={open} onClose={onClose} aria-labelledby="action">
      <h2 id="action">{action.title}</h2>
      <Effect effect={action.effect} />
      <p class="muted">
        Equivalent command: <code>{action.command}</code>
      </p>
      <form onSubmit={(event) => void submit(event)}>
        {action.needsReason && (
          <label>
            Reason (shown in the group status) <input name="reason" required maxLength={200} />
          </label>
        )}
        {login === null ? <LoginFields /> : <LoggedIn login={login} onLogout={() => setLogin(null)} />}
        <p role="status">{isPending ? 'Working…' : outcome !== null && <Result outcome={outcome} />}</p>
        <button type="button" onClick={onClose}>
          {outcome === null ? 'Cancel' : 'Close'}
        </button>
        {outcome?.isDone !== true && (
          <button class="primary" disabled={isPending}>
            {yes === undefined ? action.title : 'Accept the loss'}
          </button>
        )}
      </form>
    </dialog>
  );
}

/** The monitor's preview of the action, or the reason why it would be refused. */
function Effect({ effect }: Pick<Action, 'effect'>) {
  const [login] = useContext(LoginContext);
  const [text, setText] = useState('text' in effect ? effect.text : '…');
  useEffect(() => {
    if ('text' in effect) return;
    void readDocument<FactDocument>(effect.path, login).then((outcome) =>
      setText(outcome.isDone ? outcome.document.text : `Not possible right now: ${outcome.text}`),
    );
  }, []);
  return <p>{text}</p>;
}

function LoggedIn({ login, onLogout }: { login: Login; onLogout: () => void }) {
  return (
    <p>
      Logged in as {login.user}.{' '}
      <button type="button" onClick={onLogout}>
        Log out
      </button>
    </p>
  );
}

function Result({ outcome }: { outcome: Outcome<DoneDocument> }) {
  if (outcome.isDone) return <Message severity="ok" text={`Done: ${outcome.document.text}`} />;
  if (outcome.yes !== undefined)
    return <Message severity="warning" text={`Nothing was changed yet. ${outcome.text}`} />;
  if (outcome.code !== null) return <Message severity="critical" text={`Failed: ${outcome.text}`} />;
  return (
    <Message
      severity="warning"
      text="No response. The change may still have been applied; check the list of servers."
    />
  );
}

function Message({ severity, text }: Summary) {
  return (
    <>
      <Icon severity={severity} /> {text}
    </>
  );
}

/** A modal dialog traps the focus, and closes on Escape. */
function open(dialog: HTMLDialogElement | null): void {
  if (dialog !== null && !dialog.open) dialog.showModal();
}
