import { setTimeout as pause } from 'node:timers/promises';
import { AlertTrial } from '../../unit/ports/metrics/alert-trial.js';
import { Site } from '../../kit/process/site.js';
import { successorOf } from '../../kit/process/successor.js';

const SCRAPE_SECONDS = 1;

describe('the alerts for real monitors', () => {
  let site: Site;
  const trial = new AlertTrial(SCRAPE_SECONDS);

  before(async () => {
    site = new Site(91);
    await site.startServers();
    // The default, for which the rules are written. With 1 s, a fence that takes 90 ms has failed.
    await site.startMonitors({ group: { down_after: '5s' } });
    await site.settle();
  });
  after(() => site.close());

  /** Scrapes at any moment, even during a change, as Prometheus does. */
  const scrapeDuring = async (event: Promise<unknown>, seconds: number): Promise<void> => {
    for (let n = 0; n < seconds; n++) {
      const texts = await Promise.all(site.addresses.map(metricsOf));
      trial.scrape(Object.fromEntries(site.addresses.map((address, place) => [address, texts[place] ?? null])));
      trial.expectFiring([]);
      await pause(SCRAPE_SECONDS * 1000);
    }
    await event;
  };

  it('do not fire during switchovers', async () => {
    const [a, b, c] = [site.address(1), site.address(2), site.address(3)];
    for (const order of [
      [b, a, c],
      [c, a, b],
      [a, b, c],
    ]) {
      await scrapeDuring(site.ts(1, 'add', 'server', ...order), 4);
    }
    await trial.judge();
  });

  it('do not fire during a successful failover', async () => {
    await scrapeDuring(site.server(1).kill('SIGKILL'), 6);
    await successorOf(site, 1, [2]);
    await trial.judge();
  });

  it('fire when the local monitor of the master is lost', async () => {
    const master = await successorOf(site, 1, [2]);
    site.monitor(master).kill('SIGKILL');
    const loss = site.waitFor('the loss of the monitor', 1, ({ monitors }) => monitors[master - 1]?.is_live === false);
    await scrapeDuring(loss, 5);
    // The loss may have been noticed only after the last scrape.
    await scrapeDuring(loss, 2);
    trial.stay(15);
    trial.expectFiring(['QuorateUnfenceable']);
    await trial.judge();
  });
});

async function metricsOf(address: string): Promise<string | null> {
  try {
    return await (await fetch(`http://${address}:8379/metrics`, { signal: AbortSignal.timeout(900) })).text();
  } catch {
    return null;
  }
}
