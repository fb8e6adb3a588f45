import { render } from 'preact';
import { App } from './app.js';
import { openFeed, type News } from './feed.js';
import { summaryOfAll } from './pieces/summary.js';
import { SIGNS } from './pieces/tone.js';

/** The page is drawn again after this time even without news, because ages grow. */
const REDRAW_MS = 1000;

showPage();

function showPage(): void {
  let timer = 0;
  const draw = (): void => {
    clearTimeout(timer);
    timer = setTimeout(draw, REDRAW_MS);
    const news = feed.news();
    const groups = news?.overviews.map((each) => each.group) ?? [];
    // A single group needs no overview, and the monitor sends everything about it at once.
    const isSingle = groups.length === 1;
    const group = groupInAddress() ?? (isSingle ? (groups[0] ?? null) : null);
    feed.look(group !== null && !isSingle && groups.includes(group) ? group : null);
    const isOld = feed.isSilent();
    if (news !== null) document.title = isOld ? `? ${location.hostname} does not answer` : titleOf(news);
    render(<App news={news} isOld={isOld} group={group} />, document.body);
  };
  const feed = openFeed(draw);
  addEventListener('hashchange', draw);
  draw();
}

/** The name in `#group=telemetry`. */
function groupInAddress(): string | null {
  return new URLSearchParams(location.hash.slice(1)).get('group');
}

/** For the tab of the browser: it shows a problem while the user looks at another page. */
function titleOf({ overviews }: News): string {
  const { tone, text } = summaryOfAll(overviews);
  return `${SIGNS[tone]} ${text}`;
}
