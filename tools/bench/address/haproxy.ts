// Kills one of a pair of HAProxy, first under Quorate with its defaults, then under keepalived on the same hosts.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pause, systemTimers as timers } from '../../../src/platform/timers.js';
import { Fleet } from '../../../test/kit/fleet/fleet.js';
import { PROXY_ADDRESS, PROXY_GROUP, PROXY_HOSTS, Proxies } from '../../../test/kit/fleet/proxies.js';
import { sharedNowMs } from '../../../test/kit/lab/clients/client-plan.js';
import { overlapMs } from '../../../test/kit/lab/watch/holdings.js';
import type { AddressWatch } from '../../../test/kit/lab/watch/watch.js';
import { waitFor } from '../../../test/kit/wait-for.js';
import { median } from '../report.js';
import { keepalivedCommand } from './keepalived.js';
import { medianAndMax, table } from './report.js';

interface Site {
  readonly fleet: Fleet;
  readonly proxies: Proxies;
  readonly runs: number;
}

interface Result {
  readonly title: string;
  readonly movedMs: readonly number[];
  readonly overlapMs: number;
}

const TIMEOUT_MS = 30_000;
const SCRIPT_INTERVAL_MS = 2000;

/** Prints a table. @returns the exit code: 1 if two hosts held the address under Quorate */
export async function measureHaproxy(runs: number): Promise<number> {
  const fleet = new Fleet('namespaces');
  try {
    const site = { fleet, proxies: new Proxies(fleet), runs };
    for (const n of PROXY_HOSTS) await site.proxies.start(n);
    const own = await underQuorate(site);
    const results = [own, await underKeepalived(site, 2), await underKeepalived(site, 0)];
    const head = ['HAProxy is killed', 'runs', 'until another host responds', 'relative', 'total overlap'];
    const rows = results.map((each) => [
      each.title,
      runs,
      medianAndMax(each.movedMs),
      (median(each.movedMs) / median(own.movedMs)).toFixed(1),
      Math.ceil(each.overlapMs),
    ]);
    process.stdout.write(table(head, rows));
    return own.overlapMs === 0 ? 0 : 1;
  } finally {
    await fleet.close();
  }
}

async function underQuorate(site: Site): Promise<Result> {
  const { fleet } = site;
  await fleet.startMonitors([PROXY_GROUP]);
  const result = await measure(site, 'quorate', () => fleet.settle(PROXY_GROUP.name));
  await Promise.all([...fleet.monitors.values()].map((monitor) => monitor.stop(TIMEOUT_MS)));
  return result;
}

/** Most guides use weight 2. With weight 0 the master resigns, which is faster. */
async function underKeepalived(site: Site, weight: number): Promise<Result> {
  const { fleet } = site;
  const start = (n: number) => {
    // The hosts share their process table, so `killall -0 haproxy` would find the other host's.
    const script = join(fleet.home(n), 'check');
    writeFileSync(script, `#!/bin/sh\nkill -0 $(cat ${join(fleet.home(n), 'haproxy.pid')})\n`, { mode: 0o700 });
    const track = `script ${script}\n  user root\n  interval ${SCRIPT_INTERVAL_MS / 1000}\n  weight ${weight}`;
    return fleet.start(n, 'keepalived', keepalivedCommand(fleet.home(n), { host: n, address: PROXY_ADDRESS, track }));
  };
  const processes = await Promise.all(PROXY_HOSTS.map(start));
  const title = `keepalived, track_script with interval 2 and weight ${weight}`;
  const result = await measure(site, title, (watch) => watch.waitFor(1, TIMEOUT_MS).then(() => 1));
  await Promise.all(processes.map((each) => each.stop(TIMEOUT_MS)));
  return result;
}

/** `settle` resolves with the host that has the address. */
async function measure(
  { proxies, runs }: Site,
  title: string,
  settle: (watch: AddressWatch) => Promise<number>,
): Promise<Result> {
  const watch = await proxies.watch();
  const movedMs: number[] = [];
  try {
    while (movedMs.length < runs) {
      const old = await settle(watch);
      await watch.waitForAnswers(old);
      // The kill must not be in step with the checks.
      await pause(timers, SCRIPT_INTERVAL_MS * (1 + Math.random()));
      const atMs = sharedNowMs();
      proxies.signal(old, 'SIGKILL');
      const answer = await watch.answeredElsewhere(old, atMs, TIMEOUT_MS);
      await waitFor('a response from the other HAProxy', async () => (await proxies.get()) !== '');
      movedMs.push(answer.atMs - atMs);
      process.stderr.write(`${title}: HAProxy is killed: ${Math.round(answer.atMs - atMs)} ms\n`);
      await proxies.start(old);
    }
    return { title, movedMs, overlapMs: overlapMs(watch.holdings(), sharedNowMs()) };
  } finally {
    await watch.stop();
  }
}
