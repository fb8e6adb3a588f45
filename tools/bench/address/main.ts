// `npm run bench:address`: measures how virtual addresses move after each fault, under Quorate and under keepalived.

import { loadavg } from 'node:os';
import {
  BOTH_ADDRESSES,
  bothFamiliesProgram,
  masterWithAddress,
  watchLab,
} from '../../../test/kit/lab/addresses/address-lab.js';
import { overlapMs } from '../../../test/kit/lab/watch/holdings.js';
import { sharedNowMs } from '../../../test/kit/lab/clients/client-plan.js';
import { between } from '../../../test/kit/lab/hosts/cut.js';
import { IdleClient } from '../../../test/kit/lab/clients/idle-client.js';
import { openLab } from '../../../test/kit/lab/open-lab.js';
import type { Lab } from '../../../test/kit/lab/lab.js';
import { SHORT_TIMES } from '../../../test/kit/lab/hosts/monitor-program.js';
import { labObstacle } from '../../../test/kit/lab/hosts/permission.js';
import { AddressWatch, type Answer } from '../../../test/kit/lab/watch/watch.js';
import { pause, systemTimers as timers } from '../../../src/platform/timers.js';
import { ADDRESS_FAULTS, type AddressFault } from './faults.js';
import { announcedBy } from './frames.js';
import { measureHaproxy } from './haproxy.js';
import { hasViolation, lineOf, reportOf, type RunResult, type IdleResult } from './report.js';
import { openKeepalivedSite, type KeepalivedSite } from './keepalived.js';
import { measureVrrp } from './vrrp.js';
import { readAddressOptions, ADDRESS_USAGE } from './options.js';

const TIMEOUT_MS = 15_000;
/** Minimum duration of a fault, long enough to notice an address that wrongly returns. */
const HOLD_MS = 2000;

const options = readAddressOptions(process.argv.slice(2));
process.exit(await main());

async function main(): Promise<number> {
  const obstacle = labObstacle();
  if (options.wantsHelp || obstacle !== null) {
    process.stdout.write(obstacle === null ? ADDRESS_USAGE : `bench:address: ${obstacle}\n`);
    return obstacle === null ? 0 : 1;
  }
  const isWanted = (name: string): boolean => options.only.length === 0 || options.only.includes(name);
  const codes = ADDRESS_FAULTS.some(({ name }) => isWanted(name))
    ? [await measureFaults(), await measureVrrp(options)]
    : [];
  return Math.max(...codes, isWanted('haproxy') ? await measureHaproxy(options.runs) : 0);
}

async function measureFaults(): Promise<number> {
  const before = loadavg()[0] ?? 0;
  const results = [...(await measureQuorate()), ...(options.only.length === 0 ? await measureKeepalived() : [])];
  process.stdout.write(`${reportOf(results)}\nload ${before.toFixed(2)} before, ${loadavg()[0]?.toFixed(2)} after\n`);
  const own = results.filter(({ what }) => what.startsWith('quorate'));
  return own.some(hasViolation) ? 1 : 0;
}

async function measureQuorate(): Promise<readonly RunResult[]> {
  const faults = ADDRESS_FAULTS.filter(({ name }) => options.only.length === 0 || options.only.includes(name));
  const lab = await openLab({ program: bothFamiliesProgram(SHORT_TIMES) });
  try {
    const results: RunResult[] = [];
    for (let run = 0; run < options.runs; run++) {
      for (const fault of faults) results.push(...(await tryRun(lab, fault)));
    }
    return results;
  } finally {
    lab.close();
  }
}

/** A failed run is reported but not counted. */
async function tryRun(lab: Lab, fault: AddressFault): Promise<readonly RunResult[]> {
  await lab.settle();
  const watch = await watchLab(lab, BOTH_ADDRESSES);
  try {
    return [await runFault(lab, fault, watch)];
  } catch (error) {
    process.stderr.write(`quorate: ${fault.title}: failed: ${String(error)}\n`);
    await watch.stop();
    await lab.restore();
    return [];
  }
}

async function runFault(lab: Lab, fault: AddressFault, watch: AddressWatch): Promise<RunResult> {
  const old = await masterWithAddress(lab, watch);
  const clients = fault.isPlanned === true ? await startIdleClients(lab) : [];
  try {
    return await runWith(clients, { lab, fault, watch, old });
  } finally {
    await Promise.all(clients.map((client) => client.stop()));
  }
}

interface Run {
  readonly lab: Lab;
  readonly fault: AddressFault;
  readonly watch: AddressWatch;
  readonly old: number;
}

async function runWith(clients: readonly IdleClient[], { lab, fault, watch, old }: Run): Promise<RunResult> {
  const atMs = await fault.inject(lab, old);
  const answers = fault.moves ? await watch.allAnsweredElsewhere(old, atMs, TIMEOUT_MS) : [];
  if (!fault.moves) await watch.waitFor(null);
  await pause(timers, HOLD_MS);
  await lab.repair();
  await lab.settle();
  await masterWithAddress(lab, watch);
  const idle = await Promise.all(clients.map((client) => idleResult(client, watch, { old, atMs })));
  return await end(`quorate: ${fault.title}`, watch, { atMs, old, answers, idle });
}

function startIdleClients(lab: Lab): Promise<readonly IdleClient[]> {
  return Promise.all(BOTH_ADDRESSES.map((address) => IdleClient.start(lab, address)));
}

async function idleResult(client: IdleClient, watch: AddressWatch, fault: Fault): Promise<IdleResult> {
  const { address } = client;
  const ended = await client.next('ended', fault.atMs);
  const writes = await client.next('writes', ended.atMs);
  const isOld = (frame: { host: number | null; address: string }) =>
    frame.host === fault.old && frame.address === address;
  const answers = watch.frames().filter((frame) => isOld(frame) && frame.form === 'answer' && frame.atMs < writes.atMs);
  return {
    address,
    resetMs: ended.atMs - fault.atMs,
    sinceLastAnswerMs: ended.atMs - (answers.at(-1)?.atMs ?? Number.NaN),
    writesMs: writes.atMs - fault.atMs,
  };
}

async function measureKeepalived(): Promise<readonly RunResult[]> {
  const site = openKeepalivedSite();
  const results: RunResult[] = [];
  try {
    for (const host of [1, 2]) await site.start(host);
    for (let run = 0; run < Math.min(options.runs, 3); run++) {
      results.push(await runKeepalived(site, 'its host is partitioned', () => site.network.cut(between([1], [2, 3]))));
      const stop = (signal: NodeJS.Signals) => () => site.process(1).kill(signal);
      results.push(await runKeepalived(site, 'it is shut down cleanly', stop('SIGTERM')));
      results.push(await runKeepalived(site, 'it is killed', stop('SIGKILL')));
    }
  } finally {
    site.close();
  }
  return results;
}

async function runKeepalived(site: KeepalivedSite, title: string, inject: () => void): Promise<RunResult> {
  const watch = await AddressWatch.start({ ...site, hosts: [1, 2], clientHost: 3 });
  await watch.waitFor(1, TIMEOUT_MS);
  await watch.waitForAnswers(1);
  const atMs = sharedNowMs();
  inject();
  const answers = await watch.allAnsweredElsewhere(1, atMs, TIMEOUT_MS);
  await pause(timers, HOLD_MS);
  const results = end(`keepalived: ${title}`, watch, { atMs, old: 1, answers, idle: [] });
  site.network.cut([]);
  if (!site.process(1).isAlive()) await site.start(1);
  return results;
}

/** When the fault began, and the host that held the addresses. */
interface Fault {
  readonly atMs: number;
  readonly old: number;
}

async function end(
  what: string,
  watch: AddressWatch,
  { atMs, old, answers, idle }: Fault & { answers: readonly Answer[]; idle: readonly IdleResult[] },
): Promise<RunResult> {
  const holdings = watch.holdings();
  const heard = { frames: watch.frames(), holdings, addresses: watch.addresses, old, atMs };
  const announced = announcedBy(heard);
  const results = { what, atMs, answers, overlapMs: overlapMs(holdings, sharedNowMs()), announced, idle };
  await watch.stop();
  process.stderr.write(lineOf(results));
  return results;
}
