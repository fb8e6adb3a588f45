// The two lists of events in the group view: the steps of the latest master change, and the group's history.

import type { EventDocument } from '../../../api/event.js';
import { durationText } from '../../../platform/values/measure-text.js';
import type { TimelineEntry } from '../../../api/history.js';
import { ageText } from './format.js';

interface ChangeStepsProps {
  readonly steps: readonly EventDocument[];
  readonly isRunning: boolean;
  readonly nowUnixMs: number;
}

/** How long a completed change stays on the page. */
const VISIBLE_MS = 600_000;

/** A failover or switchover, step by step. */
export function ChangeSteps({ steps, isRunning, nowUnixMs }: ChangeStepsProps) {
  const [first] = steps;
  const last = steps.at(-1);
  if (first === undefined || last === undefined) return null;
  if (!isRunning && nowUnixMs - Date.parse(last.at) > VISIBLE_MS) return null;
  const startedAtMs = Date.parse(first.at);
  return (
    <section class="card">
      <h2>{isRunning ? 'Master change in progress' : `Last change, ${ageText(nowUnixMs - startedAtMs)} ago`}</h2>
      <ol class="events">
        {steps.map(({ id, at, text }) => (
          <li key={id}>
            <time dateTime={at}>{`+${durationText(Date.parse(at) - startedAtMs)}`}</time>
            <div>{text}</div>
          </li>
        ))}
        {isRunning && (
          <li>
            <time>{`+${durationText(nowUnixMs - startedAtMs)}`}</time>
            <div class="muted">…</div>
          </li>
        )}
      </ol>
    </section>
  );
}

/** Older entries are collapsed. */
const FIRST_ENTRIES = 8;

/** Newest first. */
export function HistoryList({ history }: { history: readonly TimelineEntry[] }) {
  const newest = history.toReversed();
  return (
    <section class="card">
      <h2>History</h2>
      {history.length === 0 && <p class="muted">No events yet.</p>}
      <Entries entries={newest.slice(0, FIRST_ENTRIES)} />
      {newest.length > FIRST_ENTRIES && (
        <details>
          <summary>Earlier</summary>
          <Entries entries={newest.slice(FIRST_ENTRIES)} />
        </details>
      )}
    </section>
  );
}

function Entries({ entries }: { entries: readonly TimelineEntry[] }) {
  return (
    <ol class="events">
      {entries.map(({ id, at, text, details }) => (
        <li key={id}>
          <time dateTime={at}>{timeText(new Date(at))}</time>
          <div>
            {text}
            {details.map((detail) => (
              <p class="muted">{detail}</p>
            ))}
          </div>
        </li>
      ))}
    </ol>
  );
}

/** In the browser's time zone. Includes the date unless it is today. */
function timeText(time: Date): string {
  const isToday = time.toDateString() === new Date().toDateString();
  const clock = time.toLocaleTimeString('en-GB');
  return isToday ? clock : `${time.toLocaleDateString('en-GB', { day: 'numeric', month: 'short' })} ${clock}`;
}
