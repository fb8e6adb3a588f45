// The entry point of the live page: connects the feed to the components, and follows the URL fragment.

import { render } from 'preact';
import { withLocalTimes } from '../../../platform/values/times.js';
import { App } from './app.js';
import { openFeed, type LiveState } from './feed.js';
import { LoginContext, LoginPage } from './login.js';
import type { Login } from './request.js';
import { SYMBOLS } from './summary.js';

/** Ages keep growing, so the page is redrawn at this interval even without an update. */
const REDRAW_MS = 1000;

showPage();

function showPage(): void {
  let timer = 0;
  let login: Login | null = null;
  const setLogin = (next: Login | null): void => {
    if (next === login) return;
    login = next;
    feed.reconnect();
    draw();
  };
  const draw = (): void => {
    clearTimeout(timer);
    timer = setTimeout(draw, REDRAW_MS);
    const live = feed.latest();
    const groups = live?.status.groups.map((each) => each.group) ?? [];
    // The first page includes the details of a single group.
    const group = groups.length === 1 ? null : groupInUrl();
    const selected = groups.length === 1 ? groups[0] : groups.find((name) => name === group);
    const isStale = feed.isStale();
    // The group may have been removed while the page was disconnected.
    feed.select(isStale ? null : (selected ?? null));
    const refusal = feed.refusal();
    if (refusal !== null) document.title = '? Login required';
    else if (live !== null) document.title = isStale ? `? ${location.hostname} is not responding` : titleOf(live);
    render(
      <LoginContext.Provider value={[login, setLogin]}>
        {refusal === null ? <App live={live} isStale={isStale} group={group} /> : <LoginPage refusal={refusal} />}
      </LoginContext.Provider>,
      document.body,
    );
  };
  const feed = openFeed(draw, () => login);
  addEventListener('hashchange', draw);
  addEventListener('resize', draw);
  draw();
}

/** The name in `#group=telemetry`. */
function groupInUrl(): string | null {
  return new URLSearchParams(location.hash.slice(1)).get('group');
}

/** Makes a problem visible in the browser tab while the page is in the background. */
function titleOf({ status: { severity, summary } }: LiveState): string {
  return `${SYMBOLS[severity]} ${withLocalTimes(summary, Date.now())}`;
}
