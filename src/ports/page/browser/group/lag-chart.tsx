import type { LagDocument } from '../../../../api/live.js';
import { DRAWING, lagLines, legendText } from './lag-line.js';
import { sizeText } from '../../../../platform/values/measure-text.js';

/** More lines could not be told apart. */
const MAX_LINES = 4;

/** How far the replicas were behind the master in the last hour. */
export function LagChart({ lag, master }: { lag: LagDocument; master: string | null }) {
  const { lines, top } = lagLines(lag, MAX_LINES);
  return (
    <section class="card">
      <h2>Replication lag, last hour</h2>
      {lines.length === 0 ? (
        <p class="faint">Nothing is known yet. The first value comes after some seconds.</p>
      ) : (
        <>
          <figure class="lag">
            <span class="faint">{sizeText(top)}</span>
            <svg viewBox={`0 0 ${DRAWING.width} ${DRAWING.height}`} preserveAspectRatio="none" aria-hidden="true">
              {lines.map(({ server, path }, place) => (
                <path key={server} class={`line${place}`} d={path} />
              ))}
            </svg>
          </figure>
          <ul class="legend">
            {lines.map((line, place) => (
              <li key={line.server}>
                <svg viewBox="0 0 24 8" aria-hidden="true">
                  <path class={`line${place}`} d="M0 4H24" />
                </svg>{' '}
                {legendText(line, master)}
              </li>
            ))}
          </ul>
        </>
      )}
    </section>
  );
}
