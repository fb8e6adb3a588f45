import type { SimulatedSite } from '../../../tools/simulator/whole/site.js';
import { openSite } from '../../kit/worlds/open-site.js';
import { AlertTrial, expectLastingAlerts } from '../../kit/monitor/alert-trial.js';

const HOSTS = [1, 2, 3];

describe('the alerts, with the metrics of simulated monitors,', () => {
  let site: SimulatedSite;
  const trial = new AlertTrial(1);

  before(async () => {
    site = await openSite();
    site.cluster.servers.hasGate = true;
    await site.form();
  });
  after(() => site.close());

  const metricsOf = (n: number) =>
    site.cluster.fetch(n, '/metrics').then(
      ({ text }) => text,
      () => null,
    );

  /** Scrapes every second, even during a change, as Prometheus does. No alert may fire meanwhile. */
  async function scrapeFor(seconds: number): Promise<void> {
    for (let second = 0; second < seconds; second++) {
      trial.scrape(
        Object.fromEntries(await Promise.all(HOSTS.map(async (n) => [site.address(n), await metricsOf(n)]))),
      );
      trial.expectFiring([]);
      await site.cluster.clock.sleep(1000);
    }
  }

  it('do not fire in a healthy group, but when a pause has ended a guarantee', async () => {
    const expectAfterAWhile = async (alerts: readonly string[]) => {
      await site.cluster.clock.sleep(10_000);
      await expectLastingAlerts(await Promise.all(HOSTS.map(metricsOf)), alerts);
    };
    await expectAfterAWhile([]);
    await site.run(1, 'pause', '--for', '1h', '--reason', 'an upgrade');
    await expectAfterAWhile(['QuorateGuaranteeNotInForce']);
    await site.run(1, 'resume');
  });

  it('do not fire during switchovers and a successful failover, but when the next master has no replica left', async () => {
    for (const n of [2, 3, 1]) await Promise.all([site.run(1, 'switchover', site.address(n)), scrapeFor(4)]);
    site.cluster.servers.kill(site.server(1));
    await scrapeFor(6);
    site.host((await site.masterOf(2)) ?? 0).kill();
    await scrapeFor(7);
    trial.stay(15);
    trial.expectFiring(['QuorateNoWrites']);
    await trial.judge();
  });
});
