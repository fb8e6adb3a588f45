// The entry point of the live page: connects the feed to the components, and follows the URL fragment.

import { render } from 'preact';
import { App } from './app.js';
import { openFeed, type LiveState } from './feed.js';
import { summaryOfAll, SYMBOLS } from './summary.js';

/** Ages keep growing, so the page is redrawn at this interval even without an update. */
const REDRAW_MS = 1000;

showPage();

function showPage(): void {
  let timer = 0;
  const draw = (): void => {
    clearTimeout(timer);
    timer = setTimeout(draw, REDRAW_MS);
    const live = feed.latest();
    const groups = live?.overviews.map((each) => each.group) ?? [];
    // A single group needs no overview, and the monitor sends its details by default.
    const isSingle = groups.length === 1;
    const group = groupInUrl() ?? (isSingle ? (groups[0] ?? null) : null);
    feed.select(group !== null && !isSingle && groups.includes(group) ? group : null);
    const isStale = feed.isStale();
    if (live !== null) document.title = isStale ? `? ${location.hostname} is not responding` : titleOf(live);
    render(<App live={live} isStale={isStale} group={group} />, document.body);
  };
  const feed = openFeed(draw);
  addEventListener('hashchange', draw);
  draw();
}

/** The name in `#group=telemetry`. */
function groupInUrl(): string | null {
  return new URLSearchParams(location.hash.slice(1)).get('group');
}

/** Makes a problem visible in the browser tab while the page is in the background. */
function titleOf({ overviews }: LiveState): string {
  const { severity, text } = summaryOfAll(overviews);
  return `${SYMBOLS[severity]} ${text}`;
}
