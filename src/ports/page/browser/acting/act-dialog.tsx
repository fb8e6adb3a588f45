import { createContext } from 'preact';
import { useContext, useEffect, useState } from 'preact/hooks';
import type { DoneDocument } from '../../../../api/change.js';
import type { FactDocument } from '../../../../api/fact.js';
import { askMonitor, type Answer } from '../pieces/ask-monitor.js';
import { Mark } from '../pieces/mark.js';
import type { Summary } from '../pieces/summary.js';
import type { Act } from './acts.js';
import { LoginFields } from './login-fields.js';
import { sendChange, type Login } from './send-change.js';

type LoginState = readonly [login: Login | null, setLogin: (login: Login | null) => void];

/** The login lasts as long as the page. */
export const LoginContext = createContext<LoginState>([null, () => undefined]);

/** Says what will happen, asks for the login, and does it. */
export function ActDialog({ act, onClose }: { act: Act; onClose: () => void }) {
  const [login, setLogin] = useContext(LoginContext);
  const [isSent, setSent] = useState(false);
  const [answer, setAnswer] = useState<Answer<DoneDocument> | null>(null);
  const begin = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    const given = login ?? { user: textOf(form, 'user'), secret: textOf(form, 'secret') };
    const body = act.needsReason ? { ...act.body, reason: textOf(form, 'reason') } : act.body;
    setSent(true);
    const result = await sendChange({ ...act, body }, given, document.body.dataset['monitor'] ?? '');
    setSent(false);
    setAnswer(result);
    setLogin(!result.isDone && result.code === 'E_UNAUTHORIZED' ? null : given);
  };
  return (
    <dialog ref={open} onClose={onClose} aria-labelledby="act">
      <h2 id="act">{act.title}</h2>
      <Effect effect={act.effect} />
      <p class="faint">
        In a terminal: <code>{act.command}</code>
      </p>
      <form onSubmit={(event) => void begin(event)}>
        {act.needsReason && (
          <label>
            Reason, for everybody who looks at the group <input name="reason" required maxLength={200} />
          </label>
        )}
        <LoginFields login={login} onLogout={() => setLogin(null)} />
        <p role="status">{isSent ? 'Working …' : answer !== null && <Result answer={answer} />}</p>
        <button type="button" onClick={onClose}>
          {answer === null ? 'Cancel' : 'Close'}
        </button>
        {answer?.isDone !== true && (
          <button class="main" disabled={isSent}>
            {act.title}
          </button>
        )}
      </form>
    </dialog>
  );
}

/** What the act will do, by the rules of the monitors. If they would refuse it now, this is the reason. */
function Effect({ effect }: Pick<Act, 'effect'>) {
  const [text, setText] = useState('text' in effect ? effect.text : '…');
  useEffect(() => {
    if ('text' in effect) return;
    void askMonitor<FactDocument>(effect.path).then((answer) =>
      setText(answer.isDone ? answer.document.text : `Not possible now: ${answer.text}`),
    );
  }, []);
  return <p>{text}</p>;
}

function Result({ answer }: { answer: Answer<DoneDocument> }) {
  if (answer.isDone) return <Sentence tone="good" text={`Done: ${answer.document.text}`} />;
  if (answer.code !== null) return <Sentence tone="bad" text={`Not done: ${answer.text}`} />;
  return <Sentence tone="warning" text="No answer. Perhaps it was done all the same: look at the table." />;
}

function Sentence({ tone, text }: Summary) {
  return (
    <>
      <Mark tone={tone} /> {text}
    </>
  );
}

/** A modal dialog keeps the focus, and closes with Escape. */
function open(dialog: HTMLDialogElement | null): void {
  if (dialog !== null && !dialog.open) dialog.showModal();
}

function textOf(form: FormData, name: string): string {
  const value = form.get(name);
  return typeof value === 'string' ? value.trim() : '';
}
