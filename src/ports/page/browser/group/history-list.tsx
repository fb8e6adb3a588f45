import type { TimelineEntry } from '../../../../api/history.js';

/** More are behind a click. */
const FIRST_ENTRIES = 8;

/** What has happened, newest first. */
export function HistoryList({ history }: { history: readonly TimelineEntry[] }) {
  const newest = history.toReversed();
  return (
    <section class="card">
      <h2>History</h2>
      {history.length === 0 && <p class="faint">Nothing has happened yet.</p>}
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
              <p class="faint">{detail}</p>
            ))}
          </div>
        </li>
      ))}
    </ol>
  );
}

/** In the time zone of the reader; with the day, except for today. */
function timeText(time: Date): string {
  const isToday = time.toDateString() === new Date().toDateString();
  const clock = time.toLocaleTimeString('en-GB');
  return isToday ? clock : `${time.toLocaleDateString('en-GB', { day: 'numeric', month: 'short' })} ${clock}`;
}
