// The chart of replication lag over the last hour.

import type { LagDocument } from '../../../api/live.js';
import { CHART, lagLines, legendText, timeTicks } from './lag-lines.js';
import { useHostNames } from './host-names.js';
import { sizeText } from '../../../platform/values/measure-text.js';

/** More lines would be indistinguishable. */
const MAX_LINES = 4;

export function LagChart({ lag, master, nowUnixMs }: { lag: LagDocument; master: string | null; nowUnixMs: number }) {
  const nameOf = useHostNames();
  const ticks = timeTicks(nowUnixMs);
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
              {ticks.map(({ unixMs, percent }) => (
                <path key={unixMs} class="tick" d={`M${(CHART.width * percent) / 100} 0V${CHART.height}`} />
              ))}
              {lines.map(({ server, path }, index) => (
                <path key={server} class={`line${index}`} d={path} />
              ))}
            </svg>
            <div class="axis muted">
              {ticks.map(({ unixMs, percent }) => (
                <time key={unixMs} style={{ left: `${percent}%` }}>
                  {new Date(unixMs).toLocaleTimeString('en-GB', { hour: '2-digit', minute: '2-digit' })}
                </time>
              ))}
            </div>
          </figure>
          <ul class="legend">
            {lines.map((line, index) => (
              <li key={line.server}>
                <svg viewBox="0 0 24 8" aria-hidden="true">
                  <path class={`line${index}`} d="M0 4H24" />
                </svg>{' '}
                {legendText({ ...line, server: nameOf(line.server) }, master && nameOf(master))}
              </li>
            ))}
          </ul>
        </>
      )}
    </section>
  );
}
