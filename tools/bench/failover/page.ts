// Measures in Chromium how quickly the live page loads, and how quickly it shows a new master.

import type { Browser } from 'playwright-core';
import type { GroupDocument } from '../../../src/api/group.js';
import type { Host } from '../../local-hosts/cluster.js';
import { waitUntil } from '../../local-hosts/deadline.js';
import { PORTS } from '../../local-hosts/free-ports.js';
import { startBrowser } from '../../../test/kit/browser.js';
import type { Sample } from '../report.js';
import type { BenchContext } from './scenario.js';

const VISITS = 3;
const TIMEOUT_MS = 30_000;

/** The moment at which the page displayed a master. */
interface Shown {
  readonly atUnixMs: number;
  /** Time since the browser began to load the page. */
  readonly afterMs: number;
}

/** Runs in the page, and reports each new master when the browser paints the complete page with it. */
const WATCH = `
let last;
const look = () => {
  const master = document.querySelector('.servers .master th')?.textContent;
  if (!master || master === last || !document.querySelector('.connectivity')) return;
  last = master;
  reportShown({ atUnixMs: Date.now(), afterMs: performance.now() });
};
new MutationObserver(() => requestAnimationFrame(look)).observe(document, { subtree: true, childList: true, characterData: true });
`;

/** Loads the page several times as a new visitor. The last page is still open when the master is killed. */
export async function measurePage({ cluster, group, timers }: BenchContext): Promise<readonly Sample[]> {
  const [first, , watched] = cluster.hosts;
  if (first === undefined || watched === undefined) throw new Error('three hosts are needed');
  const browser = await startBrowser();
  const shown: Shown[] = [];
  const nextShown = async (): Promise<Shown> => {
    const missing = () => (shown.length > 0 ? null : 'nothing is shown');
    await waitUntil({ what: 'a new master on the page', timeoutMs: TIMEOUT_MS, timers, missing, everyMs: 5 });
    return shown.splice(0)[0] ?? { atUnixMs: Number.NaN, afterMs: Number.NaN };
  };
  try {
    const samples: Sample[] = [];
    for (let visit = 0; visit < VISITS; visit++) {
      await visitPage(browser, watched, (each) => shown.push(each));
      samples.push({ metric: 'page load', unit: 'ms', value: (await nextShown()).afterMs });
    }
    first.server.kill('SIGKILL');
    const { atUnixMs } = await nextShown();
    const value = atUnixMs - (await changedAtUnixMs(watched, group));
    return [...samples, { metric: 'from the decision until the new master is displayed', unit: 'ms', value }];
  } finally {
    await browser.close();
  }
}

/** Each visit has its own browser profile, so that nothing is cached. */
async function visitPage(browser: Browser, { address }: Host, onShown: (shown: Shown) => void): Promise<void> {
  for (const earlier of browser.contexts()) await earlier.close();
  const page = await browser.newPage();
  await page.exposeFunction('reportShown', onShown);
  await page.addInitScript({ content: WATCH });
  await page.goto(`http://${address}:${PORTS.http}/`);
}

async function changedAtUnixMs({ address }: Host, group: string): Promise<number> {
  const answer = await fetch(`http://${address}:${PORTS.http}/api/v1/groups/${group}`);
  const { last_changed_at: changedAt } = (await answer.json()) as GroupDocument;
  return Date.parse(changedAt ?? '');
}
