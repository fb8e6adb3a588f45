// The chart of replication lag over the last hour.

import type { LagDocument } from '../../../api/live.js';
import { CHART, lagLines, legendText } from './lag-lines.js';
import { sizeText } from '../../../platform/values/measure-text.js';

/** More lines would be indistinguishable. */
const MAX_LINES = 4;

export function LagChart({ lag, master }: { lag: LagDocument; master: string | null }) {
  const { lines, top } = lagLines(lag, MAX_LINES);
  return (
    <section class="card">
      <h2>Replication lag, last hour</h2>
      {lines.length === 0 ? (
        <p class="muted">No data yet. The first sample arrives in a few seconds.</p>
      ) : (
        <>
          <figure class="lag">
            <span class="muted">{sizeText(top)}</span>
            <svg viewBox={`0 0 ${CHART.width} ${CHART.height}`} preserveAspectRatio="none" aria-hidden="true">
              {lines.map(({ server, path }, index) => (
                <path key={server} class={`line${index}`} d={path} />
              ))}
            </svg>
          </figure>
          <ul class="legend">
            {lines.map((line, index) => (
              <li key={line.server}>
                <svg viewBox="0 0 24 8" aria-hidden="true">
                  <path class={`line${index}`} d="M0 4H24" />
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
